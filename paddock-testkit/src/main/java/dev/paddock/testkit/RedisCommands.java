/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.RedisReplyException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A minimal blocking connection to a real server, for tests and tools. It has no pooling, retries
 * or reconnects.
 *
 * <p>It is thread-safe and runs one command at a time. An I/O failure or a timeout closes the
 * connection, because later replies could no longer be matched to their commands.
 *
 * @since 0.1.0
 */
public final class RedisCommands implements RedisConsole, AutoCloseable {
  private static final int MAX_LINE_BYTES = 64 * 1024;
  private static final long MAX_BULK_BYTES = 512L * 1024 * 1024;
  private static final int MAX_ARRAY_LENGTH = 1024 * 1024;

  private final ReentrantLock lock = new ReentrantLock();
  private final Socket socket;
  private final InputStream in;
  private final OutputStream out;

  private RedisCommands(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream());
    this.out = new BufferedOutputStream(socket.getOutputStream());
  }

  /**
   * Connects to a server on the loopback interface.
   *
   * @param timeout the timeout for connecting and for each reply; at least 1 ms
   * @throws StoreException if the server can't be reached
   */
  // The socket does not leak: the returned connection owns it, and a failed connect closes it.
  @SuppressWarnings("resource")
  public static RedisCommands connect(int port, Duration timeout) {
    Socket socket = new Socket();
    try {
      int millis = Math.toIntExact(Math.max(1, timeout.toMillis()));
      socket.setTcpNoDelay(true);
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), millis);
      socket.setSoTimeout(millis);
      return new RedisCommands(socket);
    } catch (IOException e) {
      close(socket);
      throw StoreFailures.noEffect("no connection to port " + port + ": " + e, e);
    }
  }

  /**
   * Returns the local address and port of this connection, as {@code CLIENT LIST} and {@code
   * MONITOR} show them.
   */
  public String clientAddress() {
    return "127.0.0.1:" + socket.getLocalPort();
  }

  @Override
  public @Nullable Object command(Object... words) {
    lock.lock();
    try {
      send(words);
      return readReplyOrThrow();
    } catch (IOException e) {
      close();
      throw StoreFailures.unknownOutcome("no answer: " + e, e);
    } finally {
      lock.unlock();
    }
  }

  void send(Object... words) throws IOException {
    out.write(("*" + words.length + "\r\n").getBytes(UTF_8));
    for (Object word : words) {
      byte[] bytes = word instanceof byte[] raw ? raw : word.toString().getBytes(UTF_8);
      out.write(("$" + bytes.length + "\r\n").getBytes(UTF_8));
      out.write(bytes);
      out.write('\r');
      out.write('\n');
    }
    out.flush();
  }

  private @Nullable Object readReplyOrThrow() throws IOException {
    Object reply = readRespValue();
    if (reply instanceof RedisReplyException error) {
      throw error;
    }
    return reply;
  }

  /** Blocks without a timeout until the server pushes a message, such as a line of MONITOR. */
  public @Nullable Object readPushMessage() throws IOException {
    socket.setSoTimeout(0);
    return readRespValue();
  }

  private @Nullable Object readRespValue() throws IOException {
    String line = readLine();
    if (line.isEmpty()) {
      throw new IOException("an empty line instead of a reply");
    }
    String rest = line.substring(1);
    return switch (line.charAt(0)) {
      case '+' -> rest;
      case '-' -> new RedisReplyException(rest);
      case ':' -> parseNumber(rest);
      case '$' -> readBulk(parseNumber(rest));
      case '*' -> readArray(parseNumber(rest));
      default -> throw new IOException("unknown reply type " + (int) line.charAt(0));
    };
  }

  private static long parseNumber(String text) throws IOException {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new IOException("not a number in a reply", e);
    }
  }

  private byte @Nullable [] readBulk(long length) throws IOException {
    if (length < 0) {
      return null;
    }
    if (length > MAX_BULK_BYTES) {
      throw new IOException("a reply of " + length + " bytes");
    }
    byte[] bytes = in.readNBytes((int) length);
    if (bytes.length < length || in.read() != '\r' || in.read() != '\n') {
      throw new EOFException("a reply was cut short");
    }
    return bytes;
  }

  private @Nullable List<@Nullable Object> readArray(long length) throws IOException {
    if (length < 0) {
      return null;
    }
    if (length > MAX_ARRAY_LENGTH) {
      throw new IOException("a reply of " + length + " items");
    }
    List<@Nullable Object> items = new ArrayList<>();
    for (long i = 0; i < length; i++) {
      items.add(readRespValue());
    }
    return items;
  }

  private String readLine() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    while (true) {
      int c = in.read();
      if (c < 0) {
        throw new EOFException("the server closed the connection");
      }
      if (c == '\r') {
        if (in.read() != '\n') {
          throw new IOException("a reply line does not end with CRLF");
        }
        return line.toString(UTF_8);
      }
      if (line.size() == MAX_LINE_BYTES) {
        throw new IOException("a line of a reply is too long");
      }
      line.write(c);
    }
  }

  boolean isClosed() {
    return socket.isClosed();
  }

  /** Closes the connection, which fails any command in progress. Calling it again has no effect. */
  @Override
  public void close() {
    close(socket);
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // Ignore a failed close, because the socket is unusable either way.
      return;
    }
  }
}
