/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.testkit.RedisServerProcess;
import java.io.BufferedReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("ci")
final class SigtermIT {
  private static final Duration LEASE = Duration.ofMinutes(5);

  /**
   * A child process that takes the lease, reports that it has, and blocks in its loader forever.
   */
  static final class Holder {
    private Holder() {}

    public static void main(String[] args) {
      cache(connect(args[0]))
          .get(
              "k",
              key -> {
                System.out.println("loading");
                System.out.flush();
                new CountDownLatch(1).await();
                return "never";
              });
    }
  }

  /** A JVM that has just started on a busy machine can need more than the default timeouts. */
  private static Paddock connect(String uri) {
    return Paddock.newBuilder()
        .store(uri)
        .connectTimeout(Duration.ofMinutes(1))
        .commandTimeout(Duration.ofMinutes(1))
        .build();
  }

  private static Cache<String, String> cache(Paddock paddock) {
    return paddock
        .cache("c", Codecs.string())
        .leaseTime(LEASE)
        .maxWait(Duration.ofMinutes(2))
        .maxLoadTime(Duration.ofHours(1))
        .build();
  }

  @Test
  @Timeout(180)
  void sigterm_inMidLoad_freesTheLeaseForAnotherProcess() throws Exception {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Process holder =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Holder.class.getName(),
                  redis.uri())
              .redirectErrorStream(true)
              .start();
      try (BufferedReader said = holder.inputReader();
          Paddock paddock = connect(redis.uri())) {
        List<String> lines = new ArrayList<>();
        for (String line; !lines.contains("loading") && (line = said.readLine()) != null; ) {
          lines.add(line);
        }
        assertThat(lines).contains("loading");
        holder.destroy();
        assertThat(holder.waitFor(60, TimeUnit.SECONDS)).as("it ends").isTrue();
        // The lease lasts five minutes and this call waits at most two, so it succeeds only if the
        // lease was released.
        assertThat(cache(paddock).get("k", key -> "by another")).isEqualTo("by another");
      } finally {
        holder.destroyForcibly();
      }
    }
  }
}
