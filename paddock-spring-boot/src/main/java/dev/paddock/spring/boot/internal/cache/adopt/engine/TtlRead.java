/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import dev.paddock.spring.boot.internal.redis.dispatch.LettuceTtls;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisPipelineException;
import org.springframework.data.redis.connection.RedisStringCommands;

/**
 * One read of a cache with {@code serve-stale-for}, together with the {@code PTTL} of each key.
 *
 * <p>{@code PTTL} goes first. A write between the two commands can then make a new value look
 * stale, but cannot make a stale one look new.
 */
public final class TtlRead {
  private final RedisConnectionFactory factory;
  private long @Nullable [] millisLeft;

  public TtlRead(RedisConnectionFactory factory) {
    this.factory = factory;
  }

  /** Returns the reply of {@code PTTL} for one of the keys that have been read. */
  public long millisLeft(int index) {
    return requireNonNull(millisLeft, "the read has not been sent")[index];
  }

  /** Sends the commands in one round trip, unless the client cannot pipeline them on a Cluster. */
  public <T> @Nullable T send(
      RedisConnection redis, Function<RedisStringCommands, @Nullable T> read, byte[]... keys) {
    try {
      if (FactoryTraits.isLettuce(factory)) {
        try (LettuceTtls ttls = new LettuceTtls(factory, redis, keys)) {
          T result = read.apply(redis.stringCommands());
          millisLeft = ttls.await();
          return result;
        }
      }
      return FactoryTraits.mayBeCluster(factory)
          ? sendOneByOne(redis, read, keys)
          : sendInPipeline(redis, read, keys);
    } catch (RedisPipelineException e) {
      throw e.getCause() instanceof DataAccessException refusal ? refusal : e;
    } catch (DataAccessException e) {
      throw e;
    } catch (RuntimeException e) {
      throw requireNonNullElse(factory.translateExceptionIfPossible(e), e);
    }
  }

  private <T> @Nullable T sendOneByOne(
      RedisConnection redis, Function<RedisStringCommands, @Nullable T> read, byte[][] keys) {
    millisLeft =
        Arrays.stream(keys)
            .mapToLong(key -> requireNonNull(redis.keyCommands().pTtl(key)))
            .toArray();
    return read.apply(redis.stringCommands());
  }

  @SuppressWarnings("unchecked") // The pipeline's last result is that of the read.
  private <T> @Nullable T sendInPipeline(
      RedisConnection redis, Function<RedisStringCommands, @Nullable T> read, byte[][] keys) {
    redis.openPipeline();
    Arrays.stream(keys).forEach(redis.keyCommands()::pTtl);
    var _ = read.apply(redis.stringCommands());
    List<@Nullable Object> results = redis.closePipeline();
    millisLeft =
        results.stream().limit(keys.length).mapToLong(ttl -> (Long) requireNonNull(ttl)).toArray();
    return (T) results.getLast();
  }
}
