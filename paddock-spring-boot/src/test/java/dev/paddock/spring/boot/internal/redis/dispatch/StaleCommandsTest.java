/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class StaleCommandsTest {
  private final AtomicLong now = new AtomicLong(-1);
  private final StaleCommands stale = new StaleCommands(Duration.ofMillis(400), now::get);

  private long millisAgo(long millis) {
    return now.get() - MILLISECONDS.toNanos(millis);
  }

  @Test
  void command_isDroppedOnlyAfterItsTimeout() {
    assertThat(stale.shouldDrop(millisAgo(400))).isFalse();
    assertThat(stale.shouldDrop(millisAgo(401))).isTrue();
  }

  @Test
  void commandThatTimedOutInTheQueue_halvesTheLimitForOneTimeout() {
    assertThat(stale.shouldDrop(millisAgo(401))).isTrue();

    now.addAndGet(MILLISECONDS.toNanos(399));
    assertThat(stale.shouldDrop(millisAgo(200))).isFalse();
    assertThat(stale.shouldDrop(millisAgo(201))).isTrue();

    now.addAndGet(MILLISECONDS.toNanos(1));
    assertThat(stale.shouldDrop(millisAgo(400))).isFalse();
  }

  @Test
  void command_isStuckAfterASecond() {
    assertThat(stale.isStuck(millisAgo(999))).isFalse();
    assertThat(stale.isStuck(millisAgo(1_000))).isTrue();
  }
}
