/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCacheWriter;

/** Runs the application's puts and evictions, records them in the outbox, and queues failures. */
final class AdoptedWrites {
  private final RedisCacheWriter target;
  private final AdoptedOutbox outbox;
  private final AdoptedEvictions evictions;
  private final CacheStatisticsCollector statistics;
  private final @Nullable BackgroundWrites background;

  AdoptedWrites(
      RedisCacheWriter target,
      AdoptedOutbox outbox,
      AdoptedEvictions evictions,
      CacheStatisticsCollector statistics) {
    this.target = target;
    this.outbox = outbox;
    this.evictions = evictions;
    this.statistics = statistics;
    this.background = BackgroundWrites.of(target);
    outbox.register(evictions);
  }

  @Nullable Object put(
      AdoptedCache cache, byte[] key, byte[] value, @Nullable Duration ttl, MethodInvocation call)
      throws Throwable {
    if (WriteIntent.current() == WriteIntent.FILL) {
      return call.proceed();
    }
    if (WriteIntent.current() == WriteIntent.UPDATE) {
      outbox.recordPut(cache, key, value);
    }
    if (background == null) {
      return proceed(cache, KeyRange.key(key), call);
    }
    cache
        .replay()
        .track(KeyRange.key(key), evictions, () -> target.store(cache.name(), key, value, ttl));
    return null;
  }

  @Nullable Object evict(AdoptedCache cache, KeyRange range, MethodInvocation call)
      throws Throwable {
    outbox.recordEviction(cache, range, evictions.isDirect());
    if (WriteIntent.current() == WriteIntent.RECORD) {
      return nothing(call);
    }
    BackgroundWrites async = call.getMethod().getReturnType() == void.class ? background : null;
    byte[] key = evictions.engineKey(range.bytes());
    if (!range.isPattern()) {
      evictions.revoke(cache, key, call.getMethod());
    } else if (async == null || !evictions.isDirect()) {
      evictions.revokeAll(cache, key);
    }
    if (async == null) {
      return proceed(cache, range, call);
    }
    Supplier<CompletableFuture<?>> delete = () -> async.delete(cache.name(), range, statistics);
    cache
        .replay()
        .track(
            range,
            evictions,
            range.isPattern() && evictions.isDirect()
                ? () -> evictions.revokeAllAsync(cache, key, delete)
                : delete);
    return null;
  }

  private @Nullable Object proceed(AdoptedCache cache, KeyRange range, MethodInvocation call)
      throws Throwable {
    Runnable succeeded = cache.replay().supersede(range);
    try {
      Object result = call.proceed();
      succeeded.run();
      return result;
    } catch (UnsupportedOperationException e) {
      throw e;
    } catch (RuntimeException e) {
      if (cache.replay().onFailure(range, evictions, e)
          && cache.engine().configuration().returnWhenQueued()) {
        return nothing(call);
      }
      throw e;
    }
  }

  /** Returns the result of an eviction that has removed nothing. */
  static @Nullable Object nothing(MethodInvocation call) {
    return call.getMethod().getReturnType() == boolean.class ? false : null;
  }
}
