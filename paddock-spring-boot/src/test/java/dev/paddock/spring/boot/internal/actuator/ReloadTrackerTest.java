/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A key with a TTL of 60 seconds and loads of one second, in virtual time. */
final class ReloadTrackerTest {
  private long now;
  private final ReloadTracker reloads = new ReloadTracker(() -> now);

  private void load(int secondsLater, boolean here, int waiters) {
    now += ofSeconds(secondsLater + 1).toNanos();
    if (here) {
      reloads.onEvent(
          new CacheEvent.LoadEnded("posts", "k", ofSeconds(1), CacheEvent.LoadEnd.LOADED));
    }
    for (int i = 0; i < waiters; i++) {
      now += 1_000;
      reloads.onEvent(
          new CacheEvent.WaitEnded("posts", "k", ofMillis(500), CacheEvent.WaitEnd.ANSWERED));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "60 60 60, true, true",
    "60 60 60, false, true",
    "60 5 60 5 60, true, true",
    "60 60, true, false",
    "45 45 45 45 45 45, true, false",
    "58 58 58 58 58 58, false, false",
    "3600 1 1 1 3600 1 1 1 3600, true, false",
    "60 60 60 5 5 5, true, false"
  })
  void waitsAtExpiry_areReportedOnlyIfMostReloadsCameAfterTheFullTtl(
      String lifetimes, boolean loadsHere, boolean expected) {
    load(0, loadsHere, 10);
    for (String seconds : lifetimes.split(" ", -1)) {
      load(Integer.parseInt(seconds), loadsHere, 10);
    }

    assertThat(reloads.summarize().hasWaitsAtExpiry("posts", ofSeconds(60))).isEqualTo(expected);
    assertThat(reloads.summarize().hasWaitsAtExpiry("other", ofSeconds(60))).isFalse();
  }

  @Test
  void expiriesWithoutWaitersAndWaitsAfterEvictions_doNotCountAsWaitsAtExpiry() {
    for (int i = 0; i < 10; i++) {
      load(30, true, 10);
      load(60, true, 0);
    }

    assertThat(reloads.summarize().hasWaitsAtExpiry("posts", ofSeconds(60))).isFalse();
  }
}
