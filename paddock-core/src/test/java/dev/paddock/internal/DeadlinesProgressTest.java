/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spi.Environment;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class DeadlinesProgressTest implements Environment {
  private static final long MS = 1_000_000;
  private final PriorityQueue<Map.Entry<Long, Runnable>> timers =
      new PriorityQueue<>(Map.Entry.comparingByKey());
  private long now;

  @Test
  void deadline_withoutAnyProgress_expiresExactlyAtTheTimeout() {
    assertThat(expiryMillis(0, 0)).isEqualTo(1000);
  }

  @Test
  void deadline_afterProgressStops_expiresOneTimeoutAfterTheLastProgress() {
    assertThat(expiryMillis(7300, 0)).isEqualTo(8300);
  }

  @Test
  void deadline_despiteContinuousProgress_expiresAfter61TimesTheTimeout() {
    assertThat(expiryMillis(1_000_000, 0)).isEqualTo(61_000);
  }

  @Test
  void jvmPause_extendsTheDeadlineSoTheReplyCanBeRead() {
    assertThat(expiryMillis(0, 5000)).isEqualTo(6000);
    assertThat(expiryMillis(0, 999)).isEqualTo(1748);
  }

  private long expiryMillis(long progressUntilMillis, long pauseMillis) {
    now = 0;
    long[] expiredAt = {-1};
    new DeadlineTimer(this, 1000 * MS)
        .start(
            "key",
            new DeadlineTimer.Deadline() {
              @Override
              public void onExpired() {
                expiredAt[0] = now / MS;
              }

              @Override
              public long nanosSinceProgress() {
                return Math.max(0, now - progressUntilMillis * MS);
              }
            });
    now = pauseMillis * MS;
    while (!timers.isEmpty()) {
      now = Math.max(now, timers.peek().getKey());
      timers.poll().getValue().run();
    }
    return expiredAt[0];
  }

  @Override
  public long nanoTime() {
    return now;
  }

  @Override
  public long wallMillis() {
    return now / MS;
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    Map.Entry<Long, Runnable> timer = Map.entry(now + delayNanos, task);
    timers.add(timer);
    return () -> timers.remove(timer);
  }

  @Override
  public Executor executor() {
    return task -> schedule(task, 0);
  }

  @Override
  public long randomLong() {
    return 0;
  }

  @Override
  public void close() {}
}
