/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** The wall clock in microseconds, for comparing times between processes on one machine. */
public final class WallClock {
  private WallClock() {}

  public static long nowMicros() {
    Instant now = Instant.now();
    return TimeUnit.SECONDS.toMicros(now.getEpochSecond())
        + TimeUnit.NANOSECONDS.toMicros(now.getNano());
  }

  public static void sleepUntil(long atMicros) throws InterruptedException {
    for (long left = atMicros - nowMicros(); left > 0; left = atMicros - nowMicros()) {
      TimeUnit.MICROSECONDS.sleep(left);
    }
  }
}
