/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.testkit.RealTimeEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

final class JedisExecutorTest {
  /** Each silent shard of a Cluster can hold a thread that is opening its pub/sub connection. */
  @Test
  void awaitTermination_manyHungThreads_shareOneDeadline() {
    RealTimeEnvironment environment = RealTimeEnvironment.create();
    JedisExecutor executor = new JedisExecutor(1);
    CompletableFuture<Void> connected = new CompletableFuture<>();
    for (int i = 0; i < 100; i++) {
      executor.runOnNewThread("hung", connected::join);
    }
    executor.close();
    FutureTask<Boolean> waiting =
        new FutureTask<>(() -> {
          executor.awaitTermination(environment, 200);
          return true;
        });
    new Thread(waiting).start();

    try {
      // One thread after the other would take 20 seconds.
      assertThat(waiting).succeedsWithin(Duration.ofSeconds(10));
    } finally {
      connected.complete(null);
      environment.close();
    }
  }
}
