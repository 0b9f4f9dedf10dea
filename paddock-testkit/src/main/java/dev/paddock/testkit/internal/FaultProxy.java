/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A TCP proxy on the loopback interface that injects network faults. It can delay or drop traffic,
 * and refuse or break connections.
 *
 * <pre>{@code
 * try (RedisServerProcess server = RedisServerProcess.start();
 *     FaultProxy proxy = FaultProxy.to(server.port());
 *     Paddock paddock = Paddock.connect(proxy.uri())) {
 *   proxy.blackHoleDown(true); // Redis now appears to hang
 *   proxy.healByReset();
 * }
 * }</pre>
 *
 * <p><em>Up</em> is from the client to the server, and <em>down</em> is the reverse. Delays and
 * black holes apply immediately to both open and new connections, but bytes already in the proxy
 * keep their earlier delay. Dropped bytes corrupt the rest of a connection's stream, so end a black
 * hole with {@link #healByCut()} or {@link #healByReset()}.
 *
 * <p>The proxy runs in real time, with two threads per direction of each connection. It is
 * thread-safe.
 *
 * @since 0.1.0
 */
public final class FaultProxy implements AutoCloseable {
  private static final int BUFFER_BYTES = 16 * 1024;
  private static final int CONNECT_TIMEOUT_MILLIS = 10_000;

  private final ServerSocket serverSocket;
  private final InetSocketAddress target;
  private final Set<ProxiedConnection> openConnections = ConcurrentHashMap.newKeySet();
  private volatile TwoWayFaults faults = new TwoWayFaults();
  private volatile boolean refusingConnections;
  private volatile boolean closed;

  private static final class OneWayFaults {
    volatile long delayNanos;
    volatile boolean dropsTraffic;
  }

  /** The faults for both directions. A connection uses one instance for its whole life. */
  private static final class TwoWayFaults {
    final OneWayFaults toServer = new OneWayFaults();
    final OneWayFaults toClient = new OneWayFaults();
    volatile boolean replaced;
  }

  /** Bytes to forward at a given time. An empty chunk marks the end of the stream. */
  private static final class Chunk {
    final long sendAtNanos;
    final byte[] bytes;

    Chunk(long sendAtNanos, byte[] bytes) {
      this.sendAtNanos = sendAtNanos;
      this.bytes = bytes;
    }
  }

  private FaultProxy(ServerSocket serverSocket, int targetPort) {
    this.serverSocket = serverSocket;
    this.target = new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort);
  }

  /**
   * Starts a proxy on a free port.
   *
   * @param targetPort the server's port on the loopback interface
   */
  // The returned proxy closes the socket.
  @SuppressWarnings("resource")
  public static FaultProxy to(int targetPort) {
    try {
      ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
      FaultProxy proxy = new FaultProxy(listener, targetPort);
      startDaemon("accept", proxy::acceptConnections);
      return proxy;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the port that clients connect to. */
  public int port() {
    return serverSocket.getLocalPort();
  }

  /** Returns the proxy's address as a Redis URI, {@code redis://127.0.0.1:port}. */
  public String uri() {
    return "redis://127.0.0.1:" + port();
  }

  /**
   * Delays what clients send.
   *
   * @param delay how long; zero for no delay
   */
  public void delayUp(Duration delay) {
    faults.toServer.delayNanos = delay.toNanos();
  }

  /**
   * Delays what the server sends.
   *
   * @param delay how long; zero for no delay
   */
  public void delayDown(Duration delay) {
    faults.toClient.delayNanos = delay.toNanos();
  }

  /** Sets whether everything that clients send is silently dropped. */
  public void blackHoleUp(boolean on) {
    faults.toServer.dropsTraffic = on;
  }

  /** Sets whether everything that the server sends is silently dropped. */
  public void blackHoleDown(boolean on) {
    faults.toClient.dropsTraffic = on;
  }

  /** Sets whether new connections are reset immediately. Open connections are not affected. */
  public void refuse(boolean on) {
    refusingConnections = on;
  }

  /** Resets all open connections (RST). */
  public void reset() {
    copyOpenConnections().forEach(connection -> connection.closeSockets(true));
  }

  /** Closes all open connections gracefully (FIN). Bytes still in the proxy are lost. */
  public void cut() {
    copyOpenConnections().forEach(connection -> connection.closeSockets(false));
  }

  /** Returns a snapshot, so that a client that reconnects meanwhile is not disconnected again. */
  private List<ProxiedConnection> copyOpenConnections() {
    return List.copyOf(openConnections);
  }

  /** Removes all faults and keeps open connections. */
  public void heal() {
    refusingConnections = false;
    for (OneWayFaults direction : Arrays.asList(faults.toServer, faults.toClient)) {
      direction.delayNanos = 0;
      direction.dropsTraffic = false;
    }
  }

  /**
   * Resets all open connections and removes all faults for new ones. Unlike {@link #heal()}
   * followed by {@link #reset()}, it lets no traffic through on the old connections in between.
   */
  public void healByReset() {
    healAndDisconnect(true);
  }

  /** Like {@link #healByReset()}, but closes the connections gracefully (FIN). */
  public void healByCut() {
    healAndDisconnect(false);
  }

  private void healAndDisconnect(boolean abruptly) {
    TwoWayFaults old = faults;
    faults = new TwoWayFaults();
    refusingConnections = false;
    old.replaced = true;
    openConnections.stream()
        .filter(connection -> connection.ownFaults.replaced)
        .forEach(connection -> connection.closeSockets(abruptly));
  }

  /** Returns the number of open client connections. */
  public int connections() {
    return openConnections.size();
  }

  /** Closes all connections and stops listening. Calling it again has no effect. */
  @Override
  public void close() {
    closed = true;
    closeQuietly(serverSocket::close);
    cut();
  }

  private void acceptConnections() {
    while (!closed) {
      Socket client;
      try {
        client = serverSocket.accept();
      } catch (IOException e) {
        if (closed) {
          return;
        }
        throw new UncheckedIOException(e);
      }
      if (refusingConnections) {
        resetSocket(client);
      } else {
        startDaemon("connect", () -> connectToTarget(client));
      }
    }
  }

  private void connectToTarget(Socket client) {
    Socket server = new Socket();
    try {
      server.connect(target, CONNECT_TIMEOUT_MILLIS);
      server.setTcpNoDelay(true);
      client.setTcpNoDelay(true);
    } catch (IOException e) {
      resetSocket(client);
      closeQuietly(server::close);
      return;
    }
    ProxiedConnection connection = new ProxiedConnection(client, server);
    openConnections.add(connection);
    // Add the connection before this check, so a concurrent close or healByReset cannot miss it.
    if (closed || connection.ownFaults.replaced) {
      connection.closeSockets(false);
      return;
    }
    connection.startForwarding("up", client, server, connection.ownFaults.toServer);
    connection.startForwarding("down", server, client, connection.ownFaults.toClient);
  }

  private final class ProxiedConnection {
    private final Socket client;
    private final Socket server;
    private final TwoWayFaults ownFaults = faults;

    ProxiedConnection(Socket client, Socket server) {
      this.client = client;
      this.server = server;
    }

    void startForwarding(String name, Socket from, Socket to, OneWayFaults direction) {
      BlockingQueue<Chunk> queue = new LinkedBlockingQueue<>();
      startDaemon(name + "-read", () -> readIntoQueue(from, direction, queue));
      startDaemon(name + "-write", () -> writeFromQueue(to, queue));
    }

    private void readIntoQueue(Socket from, OneWayFaults direction, BlockingQueue<Chunk> queue) {
      byte[] buffer = new byte[BUFFER_BYTES];
      try {
        while (true) {
          int count = from.getInputStream().read(buffer);
          if (count < 0) {
            break;
          }
          if (!direction.dropsTraffic) {
            queue.add(
                new Chunk(System.nanoTime() + direction.delayNanos, Arrays.copyOf(buffer, count)));
          }
        }
      } catch (IOException e) {
        queue.add(new Chunk(System.nanoTime(), new byte[0]));
        return;
      }
      queue.add(new Chunk(System.nanoTime() + direction.delayNanos, new byte[0]));
    }

    private void writeFromQueue(Socket to, BlockingQueue<Chunk> queue) {
      try {
        while (true) {
          Chunk chunk = queue.take();
          TimeUnit.NANOSECONDS.sleep(chunk.sendAtNanos - System.nanoTime());
          if (chunk.bytes.length == 0) {
            break;
          }
          to.getOutputStream().write(chunk.bytes);
        }
      } catch (IOException e) {
        closeSockets(false);
        return;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      closeSockets(false);
    }

    void closeSockets(boolean abruptly) {
      openConnections.remove(this);
      for (Socket each : Arrays.asList(client, server)) {
        if (abruptly) {
          resetSocket(each);
        } else {
          closeQuietly(each::close);
        }
      }
    }
  }

  private static void resetSocket(Socket socket) {
    closeQuietly(() -> {
      socket.setSoLinger(true, 0);
      socket.close();
    });
  }

  @FunctionalInterface
  private interface CloseAction {
    void run() throws IOException;
  }

  private static void closeQuietly(CloseAction action) {
    try {
      action.run();
    } catch (IOException e) {
      // Ignore a failed close, because the socket is unusable either way.
      return;
    }
  }

  private static void startDaemon(String name, Runnable body) {
    Thread thread = new Thread(requireNonNull(body, "body"), "paddock-proxy-" + name);
    thread.setDaemon(true);
    thread.start();
  }
}
