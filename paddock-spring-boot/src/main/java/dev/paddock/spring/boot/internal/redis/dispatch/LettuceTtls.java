/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.paddock.spring.boot.internal.SpringInternals;
import io.lettuce.core.LettuceFutures;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.api.async.RedisKeyAsyncCommands;
import java.util.Arrays;
import java.util.List;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Sends {@code PTTL} on a Lettuce connection without waiting, so that the next command shares its
 * round trip. Spring's pipeline would open a connection of its own for that.
 */
public final class LettuceTtls implements AutoCloseable {
  private final List<RedisFuture<Long>> replies;
  private final long timeoutNanos;

  @SuppressWarnings("unchecked") // Spring's connections use a codec of bytes.
  public LettuceTtls(RedisConnectionFactory factory, RedisConnection redis, byte[][] keys) {
    var lettuce = (LettuceConnectionFactory) SpringInternals.unwrapProxy(factory);
    var commands = (RedisKeyAsyncCommands<byte[], byte[]>) redis.getNativeConnection();
    this.timeoutNanos = lettuce.getClientConfiguration().getCommandTimeout().toNanos();
    this.replies = Arrays.stream(keys).map(commands::pttl).toList();
  }

  /**
   * Returns the replies. They precede that of a later command, unless it went to another server.
   */
  public long[] await() {
    return replies.stream()
        .mapToLong(reply -> LettuceFutures.awaitOrCancel(reply, timeoutNanos, NANOSECONDS))
        .toArray();
  }

  /** Cancels the unanswered commands, which Lettuce would send again after it has reconnected. */
  @Override
  public void close() {
    replies.stream().filter(reply -> !reply.isDone()).forEach(reply -> reply.cancel(true));
  }
}
