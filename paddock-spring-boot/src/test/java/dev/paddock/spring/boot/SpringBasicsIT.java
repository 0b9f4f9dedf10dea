/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.LeaseEvent;
import dev.paddock.LeaseListener;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import reactor.core.publisher.Mono;

/**
 * Tests Paddock's guarantees for a Spring application with default settings. Do not add settings to
 * make these tests pass.
 */
final class SpringBasicsIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final Set<String> failedAttempts = ConcurrentHashMap.newKeySet();
  private final List<String> runs = new CopyOnWriteArrayList<>();

  static class Jobs {
    private final List<String> runs;

    Jobs(List<String> runs) {
      this.runs = runs;
    }

    @Leased(value = "blocking", atLeastFor = "1m")
    public void blocking() {
      runs.add("blocking");
    }

    @Leased(value = "stage", atLeastFor = "1m")
    public CompletableFuture<Boolean> stage() {
      return CompletableFuture.completedFuture(runs.add("stage"));
    }

    @Leased(value = "mono", atLeastFor = "1m")
    public Mono<Boolean> mono() {
      return Mono.just(runs.add("mono"));
    }
  }

  @Test
  void scheduledJob_startedOnAllInstancesWhileRedisStalls_runsOnce() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      instance(redis, "a")
          .run(a ->
              instance(redis, "b")
                  .run(b -> startDuringStall(redis, a.getBean(Jobs.class), b.getBean(Jobs.class))));
    }
    assertThat(runs).containsExactlyInAnyOrder("blocking", "stage", "mono");
  }

  private void startDuringStall(RedisServerProcess redis, Jobs... instances) {
    redis.pause();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (Jobs jobs : instances) {
      calls.add(
          CompletableFuture.runAsync(() -> jobs.blocking(), task -> new Thread(task).start()));
      calls.add(jobs.stage());
      calls.add(jobs.mono().toFuture());
    }
    await().atMost(LIMIT).until(() -> failedAttempts.size() == calls.size());
    redis.resume();
    calls.forEach(call -> assertThat(call).succeedsWithin(LIMIT));
  }

  private ApplicationContextRunner instance(RedisServerProcess redis, String id) {
    LeaseListener listener =
        event -> {
          if (event instanceof LeaseEvent.StoreFailed failed) {
            failedAttempts.add(id + " " + failed.name());
          }
        };
    return Contexts.runner(redis.port())
        .withBean(Jobs.class, () -> new Jobs(runs))
        .withBean(LeaseListener.class, () -> listener);
  }
}
