/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A loopback proxy that records commands and connections as they arrive, and injects network
 * faults. The server's own statistics would miss the traffic that a fault blocks.
 */
final class CountingProxy implements AutoCloseable {
  private static final long SLOW_MILLIS = 1_500;

  private final ServerSocket listener = new ServerSocket(0, 500, InetAddress.getLoopbackAddress());

  /** The proxy's threads stay out of the incident's thread group, whose threads are counted. */
  private final ThreadGroup group = Thread.currentThread().getThreadGroup().getParent();

  private final ExecutorService threads =
      Executors.newCachedThreadPool(task -> new Thread(group, task, "proxy"));
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final Queue<String> commands = new ConcurrentLinkedQueue<>();
  private final AtomicLong connections = new AtomicLong();
  private final Protocol protocol;
  private final int serverPort;

  private volatile Fault fault;
  private volatile CompletableFuture<?> thawed = CompletableFuture.completedFuture(true);
  private volatile CompletableFuture<?> repliesFreed = thawed;

  CountingProxy(Protocol protocol, int serverPort) throws IOException {
    this.protocol = protocol;
    this.serverPort = serverPort;
    threads.execute(this::accept);
  }

  int port() {
    return listener.getLocalPort();
  }

  long commands(Predicate<String> filter) {
    return commands.stream().filter(filter).count();
  }

  long connections() {
    return connections.get();
  }

  /** Starts a fault and resets the counts. */
  void inject(Fault next) {
    commands.clear();
    connections.set(0);
    fault = next;
    if (next == Fault.FROZEN) {
      thawed = new CompletableFuture<>();
    } else if (next == Fault.DOWN || next == Fault.PASSWORD) {
      dropConnections();
    }
  }

  /** Lets commands through, but holds back their replies until {@link #heal}. */
  void holdReplies() {
    repliesFreed = new CompletableFuture<>();
  }

  void dropConnections() {
    Set.copyOf(sockets).forEach(this::drop);
  }

  /** Returns one element for each connection that a client has open. */
  Stream<String> openConnections() {
    return sockets.stream().filter(each -> each.getLocalPort() == port()).map(each -> "socket");
  }

  void heal() {
    if (fault != Fault.SLOW_KEYS) {
      fault = null;
    }
    thawed.complete(null);
    repliesFreed.complete(null);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        connections.incrementAndGet();
        sockets.add(client);
        if (fault == Fault.DOWN) {
          drop(client);
        } else {
          threads.execute(() -> serve(client));
        }
      }
    } catch (IOException closed) {
      threads.shutdown();
    }
  }

  private void serve(Socket client) {
    Socket server = new Socket();
    sockets.add(server);
    CompletableFuture<?> forwarded = CompletableFuture.completedFuture(true);
    try {
      server.connect(new InetSocketAddress(listener.getInetAddress(), serverPort));
      server.setTcpNoDelay(true);
      client.setTcpNoDelay(true);
      threads.execute(() -> copyReplies(server, client));
      DataInputStream in = new DataInputStream(new BufferedInputStream(client.getInputStream()));
      for (boolean first = true; ; first = false) {
        byte[] message = protocol.read(in, first);
        String text = new String(message, ISO_8859_1);
        if (!first || protocol == Protocol.REDIS) {
          record(text);
        }
        forwarded =
            forwarded.runAfterBothAsync(whenDue(text), () -> write(server, message), threads);
      }
    } catch (IOException disconnected) {
      // A real server also runs the commands that it received before the client left.
      var _ = forwarded.whenComplete((done, failure) -> drop(server));
    }
  }

  private void record(String message) {
    if (protocol.isCommand(message)) {
      commands.add(message);
    }
  }

  private CompletableFuture<?> whenDue(String message) {
    return fault == Fault.SLOW || (fault == Fault.SLOW_KEYS && Protocol.isRedis("KEYS", message))
        ? new CompletableFuture<>().completeOnTimeout(true, SLOW_MILLIS, TimeUnit.MILLISECONDS)
        : thawed;
  }

  private void write(Socket server, byte[] message) {
    try {
      server.getOutputStream().write(message);
    } catch (IOException disconnected) {
      drop(server);
    }
  }

  private void copyReplies(Socket server, Socket client) {
    byte[] buffer = new byte[8_192];
    try {
      for (int length; (length = server.getInputStream().read(buffer)) >= 0; ) {
        repliesFreed.join();
        client.getOutputStream().write(buffer, 0, length);
      }
    } catch (IOException disconnected) {
      drop(server);
    }
    drop(client);
  }

  private void drop(Socket socket) {
    sockets.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    repliesFreed.complete(null);
    sockets.forEach(this::drop);
  }
}
