/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import dev.paddock.testkit.RedisServerProcess;

/**
 * Runs two processes on one Redis: the last release and this version. Both use the same {@link
 * Front}.
 */
final class MixedFleet implements AutoCloseable {
  final Front front;
  final RedisServerProcess redis = RedisServerProcess.start();
  private final AdoptedApplication current;
  private final ReleasedProcess<AdoptedOperations> released;

  MixedFleet(Front front) throws Exception {
    this.front = front;
    released = new ReleasedProcess<>(AdoptedOperations.class, redis.uri(), front.name());
    current = front.start(redis.uri());
  }

  AdoptedOperations process(boolean ofTheRelease) {
    return ofTheRelease ? released.operations() : current;
  }

  @Override
  public void close() {
    released.close();
    current.close();
    redis.close();
  }
}
