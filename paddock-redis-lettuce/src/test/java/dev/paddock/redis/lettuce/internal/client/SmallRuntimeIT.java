/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.TransportTesting;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs on a minimal Java runtime, with only the modules that Lettuce needs by default. */
@Tag("ci")
final class SmallRuntimeIT {
  static final class Application {
    public static void main(String[] arguments) {
      try (Paddock paddock =
          Paddock.newBuilder()
              .store(LettuceRedis.connect(arguments[0]))
              .connectTimeout(TransportTesting.TEST_TIMEOUT)
              .build()) {
        System.out.println("problems: " + paddock.problems());
      }
    }

    private Application() {}
  }

  @Test
  void runtimeWithoutJdkNet_connects() throws Exception {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Process jvm =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "--limit-modules=java.se,jdk.unsupported",
                  "-Dio.lettuce.core.epoll=false",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Application.class.getName(),
                  redis.uri())
              .redirectErrorStream(true)
              .start();
      try {
        assertThat(new String(jvm.getInputStream().readAllBytes(), UTF_8)).contains("problems: []");
      } finally {
        jvm.destroyForcibly().waitFor();
      }
    }
  }
}
