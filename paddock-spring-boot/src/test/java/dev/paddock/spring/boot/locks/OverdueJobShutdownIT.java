/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** A job outlasts the shutdown. Its lock is no longer renewed once the Jedis factory stops. */
@Tag("ci")
@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
final class OverdueJobShutdownIT {
  static class Job {
    @Leased(value = "export", waitTime = "1m")
    public void export(Runnable work) {
      work.run();
    }
  }

  @Test
  void shutdown_onJedis_waitsOnlyOnce_andLeavesTheLock(CapturedOutput output) {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      Contexts.runner(server.port())
          .withPropertyValues(
              "spring.data.redis.client-type=jedis",
              "spring.lifecycle.timeout-per-shutdown-phase=100ms",
              "paddock.command-timeout=30s")
          .withBean(Job.class)
          .run(context ->
              context
                  .getBean(Job.class)
                  .export(() -> {
                    CompletableFuture.runAsync(context::close, task -> new Thread(task).start())
                        .join();

                    assertThat(output.getAll()).containsOnlyOnce("still running after");
                    assertThat((List<?>) server.console().command("KEYS", "*:export")).hasSize(1);
                  }));
    }
  }
}
