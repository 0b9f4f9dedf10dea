/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.redis;

import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.ServerClocks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A Redis server whose wall clock can be changed while it runs, through temporary files. */
record AdjustableClockServer(RedisServerProcess server, ServerClocks clocks, Path folder)
    implements LocalServers.WithClock {

  static AdjustableClockServer start() {
    Path folder;
    try {
      folder = Files.createTempDirectory("paddock-clock-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      return startIn(folder);
    } catch (RuntimeException e) {
      delete(folder);
      throw e;
    }
  }

  private static AdjustableClockServer startIn(Path folder) {
    Path program;
    ServerClocks clocks;
    try {
      // Use the installed Redis. The bundled one is statically linked, so its clock can't be faked.
      program = RedisServerProcess.installed();
      clocks = ServerClocks.in(folder);
    } catch (IllegalStateException e) {
      throw new DemoException(
          e.getMessage()
              + ". The clock jump needs Linux, gcc and redis-server. On Debian or Ubuntu, run:"
              + " apt install gcc redis-server",
          e);
    }
    List<String> command = new ArrayList<>(clocks.command());
    command.add(program.toString());
    return new AdjustableClockServer(RedisServerProcess.start(command), clocks, folder);
  }

  @Override
  public void setClock(Duration ahead) {
    clocks.set(server.port(), ahead);
  }

  @Override
  public String uri() {
    return server.uri();
  }

  @Override
  public List<RedisServerProcess> processes() {
    return List.of(server);
  }

  @Override
  public void close() {
    server.close();
    delete(folder);
  }

  private static void delete(Path folder) {
    try (var files = Files.list(folder)) {
      for (Path file : files.toList()) {
        Files.deleteIfExists(file);
      }
      Files.deleteIfExists(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
