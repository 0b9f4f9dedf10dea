/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.redis.internal.SilenceTracker;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;

/**
 * A socket wrapper that reports incoming bytes to a {@link SilenceTracker}, and extends the read
 * timeout while large replies are expected. It delegates only the methods that Jedis uses.
 */
@SuppressWarnings("UnsynchronizedOverridesSynchronized") // The delegate does its own locking.
final class ObservedSocket extends Socket {
  private final Socket socket;
  private final SilenceTracker silenceTracker;

  ObservedSocket(Socket socket, SilenceTracker silenceTracker) {
    this.socket = socket;
    this.silenceTracker = silenceTracker;
  }

  @Override
  public InputStream getInputStream() throws IOException {
    return new FilterInputStream(socket.getInputStream()) {
      @Override
      public int read(byte[] buffer, int offset, int length) throws IOException {
        for (int timeouts = 1; ; timeouts++) {
          try {
            int count = in.read(buffer, offset, length);
            if (count > 0) {
              silenceTracker.recordProgress();
            }
            return count;
          } catch (SocketTimeoutException e) {
            // Keep reading if bytes are available, because a JVM pause may have caused the timeout.
            if (timeouts > silenceTracker.extraTimeoutsAllowed() && in.available() == 0) {
              throw e;
            }
          }
        }
      }
    };
  }

  @Override
  public OutputStream getOutputStream() throws IOException {
    return socket.getOutputStream();
  }

  @Override
  public int getSoTimeout() throws SocketException {
    return socket.getSoTimeout();
  }

  @Override
  public void setSoTimeout(int millis) throws SocketException {
    socket.setSoTimeout(millis);
  }

  @Override
  public boolean isBound() {
    return socket.isBound();
  }

  @Override
  public boolean isConnected() {
    return socket.isConnected();
  }

  @Override
  public boolean isClosed() {
    return socket.isClosed();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
