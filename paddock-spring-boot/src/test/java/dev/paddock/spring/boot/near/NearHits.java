/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.near;

import dev.paddock.spring.boot.fixture.CommandStats;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;

/** Distinguishes near-cache hits from Redis hits, by the server's count of GET commands. */
public final class NearHits {
  static final String ON = "paddock.caches.books.near-max-entries=1000";

  /** A long TTL, so that expiry cannot hide a missed invalidation. */
  static final String LONG_LIVED = "paddock.caches.books.near-time-to-live=1h";

  private NearHits() {}

  static boolean sendsGet(RedisServerProcess redis, Runnable read) {
    long before = CommandStats.calls(redis, "get");
    read.run();
    return CommandStats.calls(redis, "get") != before;
  }

  /** Repeats a read until the near cache answers it. */
  public static void await(RedisServerProcess redis, Runnable read) {
    Instance.eventually(() -> !sendsGet(redis, read));
  }
}
