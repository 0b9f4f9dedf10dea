/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

final class Parameters {
  /** The number of cache keys. Odd-numbered keys may be served stale. */
  static final int KEY_COUNT = 6;

  static final int CALLERS_PER_WORKER = 8;
  static final Duration TIME_TO_LIVE = Duration.ofMillis(1500);
  static final Duration SERVE_STALE_FOR = Duration.ofSeconds(2);
  static final Duration FILL_LEASE_TIME = Duration.ofSeconds(1);
  static final Duration COOL_DOWN = Duration.ofMillis(200);
  static final Duration MAX_WAIT = Duration.ofSeconds(2);
  static final Duration COMMAND_TIMEOUT = Duration.ofMillis(500);
  static final int LOAD_MILLIS_MIN = 50;
  static final int LOAD_MILLIS_MAX = 200;

  static final int REGISTER_COUNT = 2;
  static final Duration LOCK_LEASE_TIME = Duration.ofSeconds(2);

  /** The Redlock's maximum lease duration. A restarted server grants no lock for this long. */
  static final Duration LONGEST_LEASE = Duration.ofSeconds(3);

  /** The longest that a call may take, excluding stalls of its process. */
  static final Duration MAX_CALL_TIME =
      MAX_WAIT
          .plusMillis(LOAD_MILLIS_MAX)
          .plus(COMMAND_TIMEOUT)
          .plus(/* scheduling delays */ Duration.ofMillis(500));

  static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(20);

  private Parameters() {}

  static double nanosToSeconds(long nanos) {
    return Math.round(nanos / (double) TimeUnit.MILLISECONDS.toNanos(1)) / 1000.0;
  }
}
