/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A loopback proxy that makes a real Redis server behave like a managed cloud service. */
public final class CloudRedisProxy implements AutoCloseable {
  /** Return this from {@link #commandRewriter} to close the connection. */
  public static final List<String> HANG_UP = List.of("HANG UP");

  private final ServerSocket serverSocket =
      new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
  private final List<ProxiedConnection> openConnections = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** The server port for new connections. Changing it simulates a failover through DNS. */
  public volatile int backendPort;

  /** Rewrites commands. An empty result drops the command. */
  public volatile UnaryOperator<List<String>> commandRewriter = words -> words;

  /** Rewrites the server's replies, one socket read at a time. */
  public volatile UnaryOperator<String> replyRewriter = chunk -> chunk;

  public CloudRedisProxy(int backendPort) throws IOException {
    this.backendPort = backendPort;
    threads.execute(this::acceptConnections);
  }

  public int port() {
    return serverSocket.getLocalPort();
  }

  public String uri() {
    return "redis://127.0.0.1:" + port();
  }

  public static List<String> commandFailingWith(String text) {
    return List.of("EVAL", "return {err = ARGV[1]}", "0", text);
  }

  /** Rewrites the script of an EVAL. Fails an EVALSHA with NOSCRIPT, so the client sends EVAL. */
  public static List<String> rewriteScript(List<String> words, UnaryOperator<String> rewrite) {
    if (words.get(0).equals("EVAL")) {
      words.set(1, rewrite.apply(words.get(1)));
    }
    return words.get(0).equals("EVALSHA")
        ? commandFailingWith("NOSCRIPT No matching script")
        : words;
  }

  /** Answers TIME with integers, in scripts too, as Dragonfly does. */
  public void reportTimeAsIntegers() {
    String time =
        "(function(now) return {tonumber(now[1]), tonumber(now[2])} end)(redis.call('TIME'))";
    commandRewriter =
        words ->
            words.get(0).equals("TIME")
                ? List.of("EVAL", "return " + time, "0")
                : rewriteScript(
                    words, lua -> lua.replaceAll("(redis.pcall|read)\\('TIME'\\)", time));
  }

  /** Makes every SCAN inside a script return no keys, as if the script ran on an empty shard. */
  public void hideKeysFromScripts() {
    commandRewriter =
        words -> rewriteScript(words, lua -> lua.replaceAll("redis.call\\('SCAN'.*", "{'0', {}}"));
  }

  /** Makes INFO report the given Redis version, such as {@code 6.0}. */
  public void fakeRedisVersion(String version) {
    replyRewriter =
        chunk -> chunk.replaceAll("redis_version:\\d\\.\\d", "redis_version:" + version);
  }

  /** Silently drops all traffic on the current connections, as a NAT gateway sometimes does. */
  public void blackHoleConnections() {
    openConnections.forEach(proxied -> proxied.replacementCommand = List.of());
  }

  /** Answers every further command on the open connections with a NOAUTH error. */
  public void expireCredentials() {
    openConnections.forEach(proxied ->
        proxied.replacementCommand = commandFailingWith("NOAUTH Authentication required."));
  }

  public void closeConnections() {
    openConnections.forEach(ProxiedConnection::close);
  }

  private void acceptConnections() {
    try {
      while (true) {
        ProxiedConnection proxied = new ProxiedConnection(serverSocket.accept());
        openConnections.add(proxied);
        threads.execute(proxied::forwardCommands);
        threads.execute(proxied::forwardReplies);
      }
    } catch (IOException | RejectedExecutionException closed) {
      closeConnections();
    }
  }

  @Override
  public void close() throws IOException {
    serverSocket.close();
    closeConnections();
    threads.shutdownNow();
  }

  private final class ProxiedConnection {
    final Socket client;
    final Socket server = new Socket(InetAddress.getLoopbackAddress(), backendPort);
    volatile @Nullable List<String> replacementCommand;

    ProxiedConnection(Socket client) throws IOException {
      this.client = client;
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
    }

    void forwardCommands() {
      try {
        InputStream in = new BufferedInputStream(client.getInputStream());
        while (true) {
          List<String> words = new ArrayList<>();
          for (int count = readLengthLine(in); count > 0; count--) {
            words.add(new String(in.readNBytes(readLengthLine(in)), ISO_8859_1));
            in.skipNBytes(2);
          }
          words = replacementCommand == null ? commandRewriter.apply(words) : replacementCommand;
          if (words.equals(HANG_UP)) {
            close();
            return;
          }
          StringBuilder out = new StringBuilder(words.isEmpty() ? "" : "*" + words.size() + "\r\n");
          words.forEach(word -> out.append("$" + word.length() + "\r\n" + word + "\r\n"));
          server.getOutputStream().write(out.toString().getBytes(ISO_8859_1));
        }
      } catch (IOException disconnected) {
        close();
      }
    }

    void forwardReplies() {
      try {
        byte[] chunk = new byte[16 * 1024];
        for (int count; (count = server.getInputStream().read(chunk)) > 0; ) {
          if (replacementCommand == null || !replacementCommand.isEmpty()) {
            client
                .getOutputStream()
                .write(
                    replyRewriter
                        .apply(new String(chunk, 0, count, ISO_8859_1))
                        .getBytes(ISO_8859_1));
          }
        }
        close();
      } catch (IOException disconnected) {
        close();
      }
    }

    void close() {
      try (client;
          server) {
        openConnections.remove(this);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static int readLengthLine(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        throw new IOException("end of stream");
      }
      line.append((char) c);
    }
    return Integer.parseInt(line.substring(1).strip());
  }
}
