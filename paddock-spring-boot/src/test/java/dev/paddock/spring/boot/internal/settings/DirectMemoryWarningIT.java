/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DirectMemoryWarningIT {
  private static final long MB = 1024 * 1024;

  /** Starts an application twice. The arguments are the port of Redis and the properties. */
  static final class Application {
    private Application() {}

    public static void main(String[] args) {
      for (int i = 0; i < 2; i++) {
        new Instance(Integer.parseInt(args[0]), Arrays.copyOfRange(args, 1, args.length)).close();
      }
    }
  }

  @Tag("ci")
  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, "paddock.enabled=true"})
  void startup_withTheLimitOfABuildpackImage_warnsOnce(String property, @TempDir Path folder)
      throws Exception {
    Path log = folder.resolve("log");
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Process application =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:MaxDirectMemorySize=10M",
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Application.class.getName(),
                  String.valueOf(redis.port()),
                  property)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      try {
        assertThat(application.waitFor(3, MINUTES)).isTrue();
        assertThat(application.exitValue()).as(Files.readString(log)).isZero();
      } finally {
        application.destroyForcibly();
      }
    }

    assertThat(Files.readString(log))
        .containsOnlyOnce("only 10 MB of direct memory")
        .contains("-XX:MaxDirectMemorySize=64M");
  }

  @Test
  void higherLimit_getsNoWarning() {
    assertThat(DirectMemoryWarning.warningFor(11 * MB, false)).isNull();
  }

  @Test
  void warning_ifNettyHasItsOwnLimit_namesThatPropertyInsteadOfTheFlag() {
    assertThat(DirectMemoryWarning.warningFor(8 * MB, true))
        .contains("only 8 MB", "-Dio.netty.maxDirectMemory=67108864")
        .doesNotContain("-XX");
  }
}
