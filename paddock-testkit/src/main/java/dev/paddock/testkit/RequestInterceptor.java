/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

/**
 * Injects network faults into the requests of an {@link InMemoryRedis}. Install it with {@link
 * InMemoryRedis#setInterceptor}.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface RequestInterceptor {
  /**
   * Decides whether a request is delivered, delayed, lost or repeated. It runs on the sending
   * thread, without a lock, and must not block.
   */
  RequestFate intercept(RedisRequest request);
}
