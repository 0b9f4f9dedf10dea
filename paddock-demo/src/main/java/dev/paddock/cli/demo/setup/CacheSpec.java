/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.setup;

/**
 * The name and settings of the cache that an experiment reads.
 *
 * @param name the cache name, unique to each run of each experiment
 * @param leaseMillis the duration of the lease or lock
 * @param staleMillis how long an expired value may still be served
 * @param coolDownMillis the backoff after a failed load
 */
public record CacheSpec(String name, long leaseMillis, long staleMillis, long coolDownMillis) {
  /** The cache key that callers read, except in cold-start experiments. */
  public static final String KEY = "world";

  /** The default TTL, long enough that values do not expire during an experiment. */
  public static final long TIME_TO_LIVE_MILLIS = 600_000;

  /** The TTL of the strategies whose values expire within seconds. */
  public static final long SHORT_TIME_TO_LIVE_MILLIS = 3000;

  /** When an early refresh starts, as a fraction of the TTL. */
  public static final double REFRESH_AT_TTL_FRACTION = 0.75;

  /** The maximum number of concurrent loads, for the strategies that limit them. */
  public static final int LOAD_LIMIT = 16;

  /** A lock duration that outlasts the slowest load the demo allows. */
  public static final long LONG_LOCK_MILLIS = 30_000;

  /** The name of the cache that probes for stalls. Its commands are excluded from the results. */
  public static final String PROBE_NAME = "contact";

  /** Returns the Redis key of the cached value. */
  public String valueKey(String prefix) {
    return prefix + name + ":" + KEY;
  }

  /** Returns the Redis key of a hand-written recipe's lock. */
  public String lockKey(String prefix) {
    return valueKey(prefix) + ":lock";
  }
}
