/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

/**
 * Locks several keys with Redisson's multi-lock over one {@code RLock} for each key. All options
 * have their defaults, so Redisson's watchdog renews the locks.
 */
public final class RedissonMultiLocker implements MultiLocker {
  private static final String PREFIX = "redisson-seat:";

  private final RedissonClient redisson;

  public RedissonMultiLocker(String uri) {
    redisson = RedissonReader.connect(uri);
  }

  @Override
  public void runLocked(List<Integer> keys, Runnable work) throws InterruptedException {
    RLock all =
        redisson.getMultiLock(
            keys.stream().map(key -> redisson.getLock(PREFIX + key)).toArray(RLock[]::new));
    if (!all.tryLock(10, TimeUnit.SECONDS)) {
      throw new IllegalStateException("timed out waiting for the locks");
    }
    try {
      work.run();
    } finally {
      all.unlock();
    }
  }

  @Override
  public String lockPattern() {
    return PREFIX + "*";
  }

  @Override
  public void close() {
    redisson.shutdown();
  }
}
