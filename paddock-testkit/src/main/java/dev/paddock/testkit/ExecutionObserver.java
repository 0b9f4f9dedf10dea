/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import dev.paddock.redis.RedisReplyException;
import org.jspecify.annotations.Nullable;

/**
 * Observes the client requests that an {@link InMemoryRedis} executes, in execution order. Use it
 * for assertions that must not depend on which replies reach the clients.
 *
 * @since 0.1.0
 */
public interface ExecutionObserver {
  /**
   * Called just before a request is executed. It runs on the executing thread, without a lock, and
   * must not block.
   */
  void before(RedisRequest request);

  /**
   * Called after a request was executed.
   *
   * @param reply a {@code byte[]}, {@link String}, {@link Long} or a list of these; null for nil or
   *     an error
   * @param error the error; null if there was none
   */
  void after(RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error);
}
