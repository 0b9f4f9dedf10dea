/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static org.junit.jupiter.api.Assumptions.abort;

import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The Redis and Valkey versions that a test can start. If a version is not installed, the JUnit
 * test is skipped.
 *
 * <p>Redis 7.0 is bundled. Your build must unpack Redis 6.2 into {@code target/redis-6.2}; without
 * that directory, the test fails. The other versions are executables that {@code .ci/other-servers}
 * installs, in the directory named by the environment variable {@code PADDOCK_SERVERS}, or else in
 * {@code target/servers}.
 *
 * @since 0.1.0
 */
public enum ServerRelease {
  /** Redis 6.2, the oldest supported version. */
  REDIS_6_2("redis_version:6.2."),
  /** Redis 7.0, which is bundled with the test kit. */
  REDIS_7_0("redis_version:7.0."),
  /** Redis 8.8. */
  REDIS_8_8("redis_version:8.8."),
  /** Valkey 8.1. */
  VALKEY_8_1("valkey_version:8.1."),
  /** Valkey 9.1. */
  VALKEY_9_1("valkey_version:9.1.");

  private final String infoVersionPrefix;

  ServerRelease(String infoVersionPrefix) {
    this.infoVersionPrefix = infoVersionPrefix;
  }

  /** Returns whether this version supports sharded pub/sub, which Redis added in 7.0. */
  public boolean hasShardedChannels() {
    return this != REDIS_6_2;
  }

  /**
   * Starts the server, or skips the test if this version is not installed.
   *
   * @param settings additional command-line arguments
   * @return the server, which the caller must close
   * @throws IllegalStateException if the binary reports a different version
   */
  public RedisServerProcess start(String... settings) {
    return startUnder(List.of(), settings);
  }

  /**
   * Like {@link #start}, but launches the server through a wrapper program.
   *
   * @param other the wrapper and its arguments, to which the server's command is appended
   */
  public RedisServerProcess startUnder(List<String> other, String... settings) {
    List<String> command = new ArrayList<>(other);
    command.add(findBinary().toString());
    RedisServerProcess server = RedisServerProcess.start(command, settings);
    String info = server.console().text("INFO", "server");
    if (!info.contains(infoVersionPrefix)) {
      server.close();
      throw new IllegalStateException("not " + infoVersionPrefix + ": " + info);
    }
    return server;
  }

  private Path findBinary() {
    return switch (this) {
      case REDIS_7_0 -> RedisServerProcess.bundled();
      case REDIS_6_2 -> findRedis62();
      case REDIS_8_8 -> findOrSkipTest("redis-8.8");
      case VALKEY_8_1 -> findOrSkipTest("valkey-8");
      case VALKEY_9_1 -> findOrSkipTest("valkey-9.1");
    };
  }

  /** Finds the Redis 6.2 binary that the build has unpacked. Its jar is not on the class path. */
  private static Path findRedis62() {
    String os =
        System.getProperty("os.name").toLowerCase(Locale.ROOT).contains("mac") ? "darwin" : "linux";
    String arch = System.getProperty("os.arch").equals("aarch64") ? "arm64" : "amd64";
    if (os.equals("darwin")
        && arch.equals("arm64")
        && !Files.exists(Path.of("/opt/homebrew/opt/openssl@3/lib/libssl.3.dylib"))) {
      return abort("redis-server 6.2 for Apple silicon needs OpenSSL: brew install openssl@3");
    }
    try (var files =
        Files.newDirectoryStream(
            Path.of("target", "redis-6.2"), "redis-server-6.2*-" + os + "-" + arch)) {
      for (Path file : files) {
        if (!file.toFile().setExecutable(true)) {
          throw new IllegalStateException(file + " can't be made executable");
        }
        return file.toAbsolutePath();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return abort("no redis-server 6.2 for " + os + " on " + arch);
  }

  private static Path findOrSkipTest(String name) {
    String folder = System.getenv("PADDOCK_SERVERS");
    Path file = Path.of(folder == null ? "target/servers" : folder, name).toAbsolutePath();
    return Files.isExecutable(file)
        ? file
        : abort(
            "no "
                + name
                + " in "
                + file.getParent()
                + ": \".ci/other-servers FOLDER\" installs it; set PADDOCK_SERVERS to FOLDER");
  }
}
