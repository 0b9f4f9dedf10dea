/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.redis.AdoptedForm;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.CacheManager;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.cache.BatchStrategies;
import org.springframework.data.redis.cache.BatchStrategy;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.util.ByteUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Revokes leases ahead of the application's own eviction. In that order, every earlier load either
 * has its fill refused or its value evicted. A failure here never keeps the eviction from running.
 */
final class AdoptedEvictions {
  /** How long a caller waits for work that its own writer would not have waited for. */
  static final Duration WAIT = Duration.ofSeconds(1);

  private static final Duration SCAN_WAIT = Duration.ofMinutes(1);
  private static final byte[] INDIRECT = "pdk:adopted:signal:".getBytes(UTF_8);
  private static final Log log = LogFactory.getLog(AdoptedEvictions.class);

  private final RedisCacheWriter writer;
  private final AdoptedStore store;
  private final boolean direct;
  private final boolean asynchronous;

  /** The cache or manager in which the writer was found. */
  private final Object owner;

  private final BatchStrategy batches;
  private final AtomicBoolean failing = new AtomicBoolean();

  AdoptedEvictions(RedisCacheWriter writer, AdoptedStore store, boolean direct, Object owner) {
    this.owner = owner;
    this.asynchronous = Boolean.TRUE.equals(Fields.read(writer, "asynchronousWrites"));
    this.writer = writer;
    this.store = store;
    this.direct = direct;
    this.batches =
        Fields.read(writer, "batchStrategy") instanceof BatchStrategy own
            ? own
            : BatchStrategies.scan(1_000);
  }

  boolean isDirect() {
    return direct;
  }

  /** Returns the engine's key, or key pattern, for one of the application's. */
  byte[] engineKey(byte[] key) {
    return direct ? key : ByteUtils.concat(INDIRECT, key);
  }

  /** Revokes one lease with the writer method that the application is about to call. */
  void revoke(AdoptedCache cache, byte[] key, Method eviction) {
    attempt(
        () -> {
          if (direct) {
            detach(cache, cache.running(key));
            // The same method uses the same connection, so this stays ahead of the eviction.
            ReflectionUtils.invokeMethod(eviction, writer, cache.name(), AdoptedForm.leaseKey(key));
          } else {
            revokeIndirectly(cache, key);
          }
        });
  }

  void revokeIndirectly(AdoptedCache cache, byte[] key) {
    cache.running(key).forEach(Claim::onEvicted);
    Workers.awaitQuietly(cache.engine().invalidateAsync(key), WAIT);
  }

  void revokeAll(AdoptedCache cache, byte[] pattern) {
    detach(cache, cache.runningMatching(pattern));
    if (direct) {
      deleteLeases(cache, pattern);
    } else {
      // A routing factory must pick the database that it picks for the engine's threads.
      Workers.awaitQuietly(
          CompletableFuture.runAsync(() -> deleteLeases(cache, pattern), store.cleaners()),
          SCAN_WAIT);
    }
  }

  /** For writers that clear in the background, and so may be called on an event loop. */
  @SuppressWarnings("FutureReturnValueIgnored")
  CompletableFuture<?> revokeAllAsync(
      AdoptedCache cache, byte[] pattern, Supplier<CompletableFuture<?>> clear) {
    detach(cache, cache.runningMatching(pattern));
    CompletableFuture<CompletableFuture<?>> started =
        CompletableFuture.runAsync(() -> deleteLeases(cache, pattern), store.cleaners())
            .handle((ignored, failure) -> clear.get());
    Workers.awaitQuietly(started, WAIT);
    return started.thenCompose(clearing -> clearing);
  }

  /** Deletes leases and then values, and throws unless Redis confirms that the values are gone. */
  void deleteNow(AdoptedCache cache, KeyRange range) {
    byte[] key = engineKey(range.bytes());
    detach(cache, range.isPattern() ? cache.runningMatching(key) : cache.running(key));
    try (RedisConnection connection = store.factory().getConnection()) {
      if (range.isPattern()) {
        batches.cleanCache(connection, cache.name(), AdoptedForm.leasePattern(key));
      } else {
        connection.keyCommands().del(AdoptedForm.leaseKey(key));
      }
    } catch (RuntimeException e) {
      if (isOutage(e)) {
        throw e;
      }
      warn(e);
    }
    deleteValues(cache.name(), range);
  }

  @SuppressWarnings("removal") // Only Spring Data Redis 4 has the other names.
  private void deleteValues(String name, KeyRange range) {
    if (asynchronous && range.isPattern()) {
      writer.invalidate(name, range.bytes());
    } else if (asynchronous) {
      writer.evictIfPresent(name, range.bytes());
    } else if (range.isPattern()) {
      writer.clean(name, range.bytes());
    } else {
      delete(name, range.bytes());
    }
  }

  static boolean isOutage(Throwable failure) {
    return failure instanceof QueryTimeoutException
        || failure instanceof DataAccessResourceFailureException;
  }

  byte @Nullable [] read(String name, byte[] key) {
    return writer.get(name, key);
  }

  /** Reads a key without blocking, only to learn whether that fails. */
  CompletableFuture<@Nullable Object> probe(String name, byte[] key) {
    return writer.retrieve(name, key).<@Nullable Object>thenApply(value -> true);
  }

  /** Returns the pattern that clears the cache around a range, or null if no prefix is known. */
  @Nullable KeyRange wholeCache(String name, KeyRange range) {
    String text = new String(range.bytes(), UTF_8);
    int standard = text.indexOf(name + "::");
    if (standard >= 0) {
      return range.widenedTo(text.substring(0, standard) + name + "::");
    }
    try {
      return new CacheGraph(owner instanceof CacheManager manager ? manager.getCache(name) : owner)
          .all(RedisCache.class)
          .map(RedisCache::getCacheConfiguration)
          .filter(RedisCacheConfiguration::usePrefix)
          .findAny()
          .map(configuration -> range.widenedTo(configuration.getKeyPrefixFor(name)))
          .orElse(null);
    } catch (RuntimeException e) {
      // A computed prefix may need the context of a request.
      return null;
    }
  }

  @SuppressWarnings("removal") // The only name that Spring Data Redis 3 and 4 have in common.
  void delete(String name, byte[] key) {
    writer.remove(name, key);
  }

  /** Keeps later callers in this process from waiting for loads whose results they cannot use. */
  private static void detach(AdoptedCache cache, List<Claim> claims) {
    claims.forEach(Claim::onEvicted);
    if (!claims.isEmpty()) {
      Workers.awaitQuietly(
          cache.engine().invalidateAllAsync(claims.stream().map(Claim::key).toList()), WAIT);
    }
  }

  private void deleteLeases(AdoptedCache cache, byte[] pattern) {
    attempt(
        () -> {
          try (RedisConnection connection = store.factory().getConnection()) {
            batches.cleanCache(connection, cache.name(), AdoptedForm.leasePattern(pattern));
          }
        });
  }

  private void attempt(Runnable revocation) {
    try {
      revocation.run();
      failing.set(false);
    } catch (RuntimeException e) {
      warn(e);
    }
  }

  private void warn(RuntimeException e) {
    if (!failing.getAndSet(true)) {
      log.warn(
          "Cannot revoke leases, so a load in progress may store its value after an eviction. Check that Redis is reachable and that its ACL allows pdk:* keys. Cause: "
              + NestedExceptionUtils.getMostSpecificCause(e).getClass().getName());
    }
  }
}
