/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A twemproxy on the loopback interface, in front of one server. If a client sends an unsupported
 * command, twemproxy closes the connection. {@code PADDOCK_TWEMPROXY} can give the program's path.
 * If that variable is unset and the program is not installed, the calling test is skipped.
 */
public final class Twemproxy implements AutoCloseable {
  private final int port;
  private final Process process;

  public Twemproxy(int backend, Path folder) throws IOException {
    String named = System.getenv("PADDOCK_TWEMPROXY");
    String program =
        named != null
            ? named
            : DatabaseProcess.findProgramOrSkipTest("nutcracker", "install nutcracker");
    port = Ports.reserve();
    int statistics = Ports.reserve();
    Path settings =
        Files.writeString(
            folder.resolve("twemproxy.yml"),
            """
            cache:
              listen: 127.0.0.1:%d
              redis: true
              servers:
                - 127.0.0.1:%d:1
            """
                .formatted(port, backend));
    Path log = folder.resolve("twemproxy.log");
    process =
        new ProcessBuilder(
                program, "-c", settings.toString(), "-a", "127.0.0.1", "-s", "" + statistics)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    TransportTesting.waitUntil(() -> !process.isAlive() || isListening());
    if (!process.isAlive()) {
      throw new IOException(program + " failed: " + Files.readString(log));
    }
  }

  private boolean isListening() {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException notYet) {
      return false;
    }
  }

  public int port() {
    return port;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
