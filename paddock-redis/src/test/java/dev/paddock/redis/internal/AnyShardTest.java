/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.redis.RedisReplyException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class AnyShardTest {
  private final Queue<Runnable> timers = new ArrayDeque<>();
  private final Map<String, CompletableFuture<String>> asked = new HashMap<>();
  private final AnyShardReader shards =
      new AnyShardReader(List.of("a", "b", "c"), (task, nanos) -> timers.add(task));

  private CompletionStage<String> ask() {
    asked.clear();
    return shards.send(key ->
        asked.computeIfAbsent(new String(key, US_ASCII), shard -> new CompletableFuture<>()));
  }

  @Test
  void unresponsiveShard_isSkipped_andAvoidedNextTime() {
    var answer = ask();
    timers.remove().run();
    asked.get("b").complete("time");
    timers.remove().run();

    assertThat(answer).isCompletedWithValue("time");
    assertThat(asked).containsOnlyKeys("a", "b");
    ask();
    assertThat(asked).containsOnlyKeys("b");
  }

  @Test
  void request_failsOnlyAfterEveryShardHasFailed() {
    var answer = ask();
    for (String shard : List.of("a", "b", "c")) {
      assertThat(answer).isNotDone();
      asked.get(shard).completeExceptionally(new RedisReplyException("CLUSTERDOWN not served"));
    }

    assertThat(answer).isCompletedExceptionally();
  }

  @Test
  void permissionError_failsWithoutTryingAnotherShard() {
    var answer = ask();
    asked.get("a").completeExceptionally(new RedisReplyException("NOPERM no scripts"));

    assertThat(answer).isCompletedExceptionally();
    assertThat(asked).containsOnlyKeys("a");
  }
}
