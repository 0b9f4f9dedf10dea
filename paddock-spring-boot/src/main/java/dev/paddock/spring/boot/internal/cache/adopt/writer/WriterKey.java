/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.EarlyRefresher;
import dev.paddock.internal.cache.adopt.ReadCircuitBreaker;
import dev.paddock.internal.cache.adopt.StaleValue;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.load.ClaimableEntry;
import dev.paddock.spring.boot.internal.cache.transaction.ChangeCheck;
import dev.paddock.spring.boot.internal.redis.dispatch.CallerThreadScope;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.ReturnType;

/** One key of an adopted cache, and the commands that Paddock itself sends for it. */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
public record WriterKey(WriterBinding writer, AdoptedCache cache, byte[] key) {
  private static final byte[] DELETE_IF_STALE =
      """
      local left = redis.call('PTTL', KEYS[1])
      return left >= 0 and left <= tonumber(ARGV[1]) and redis.call('DEL', KEYS[1]) or 0
      """
          .getBytes(US_ASCII);

  /**
   * Identifies the key in this process. The ID omits the cache name, because caches without a key
   * prefix share their Redis keys.
   */
  Object id() {
    return ClaimableEntry.idOf(writer.store(), writer.engineKey(key));
  }

  @Nullable EarlyRefresher earlyRefresher() {
    return writer.earlyRefresher(cache);
  }

  @Nullable ReadCircuitBreaker circuitBreaker() {
    return writer.circuitBreaker(cache, key);
  }

  /** Returns whether a loaded value may be stored only under a lease, as the outbox requires. */
  boolean needsLeaseToStore() {
    return writer.outboxRecorder().checksForChanges();
  }

  /** Starts the outbox's change check. Yields true if this thread's load reads current data. */
  CompletableFuture<Boolean> startChangeCheck() {
    ChangeCheck check = writer.outboxRecorder().newLoadCheck(cache.name(), cache.engine(), key);
    return check == null ? completedFuture(true) : check.isCurrent();
  }

  boolean circuitBlocksFills() {
    ReadCircuitBreaker circuit = circuitBreaker();
    return circuit != null
        && circuit.lastTimeoutIfOpen() != null
        && cache.unprotectedMode() == null;
  }

  /**
   * Waits for this process's unconfirmed writes of the key. Returns false if Redis may still hold
   * the old value. If Redis is unreachable, throws the same exception as a read.
   */
  boolean awaitPendingWrites() {
    if (cache.writeSequencer().isIdle()) {
      return true;
    }
    WriteSequencer.Pending pending;
    try (CallerThreadScope scope = writer.route().openCallerThreadScope()) {
      pending = cache.writeSequencer().pending(writer.engineKey(key));
      if (pending == null) {
        return true;
      }
      if (!writer.sendsWritesInBackground()) {
        scope.sendUntil(pending::isDone);
      }
      if (scope.outageFailure() != null) {
        throw scope.outageFailure();
      }
    }
    if (!pending.isDone()) {
      // Send a read first. If Redis is down, the read throws and we need not wait for the write.
      readValue();
    }
    return pending.whenSettled().join();
  }

  byte @Nullable [] readValue() {
    return writer.writerWithoutStats().get(cache.name(), key);
  }

  CompletableFuture<?> readValueAsync() {
    return writer.writerWithoutStats().retrieve(cache.name(), key);
  }

  /** Makes way for a put-if-absent. The script keeps two callers from both coming first. */
  void deleteIfStale() {
    Duration keptFor = writer.keepsStaleValuesFor(cache);
    if (keptFor.isZero()) {
      return;
    }
    try (RedisConnection redis = writer.store().factory().getConnection()) {
      if (StaleValue.isStale(requireNonNull(redis.keyCommands().pTtl(key)), keptFor)) {
        byte[] millis = Long.toString(keptFor.toMillis()).getBytes(US_ASCII);
        redis.scriptingCommands().eval(DELETE_IF_STALE, ReturnType.INTEGER, 1, key, millis);
      }
    }
  }

  /**
   * Stores a value without a lease. If {@code background} is false, the write must finish before
   * this method returns. An asynchronous put cannot ensure that, so it is replaced by the writer's
   * get-or-load, which waits for the write.
   */
  void putWithoutLease(byte[] value, @Nullable Duration ttl, boolean background) {
    if (circuitBlocksFills()) {
      return;
    }
    if (background || !writer.sendsWritesInBackground()) {
      writer.target().put(cache.name(), key, value, ttl);
    } else {
      deleteIfStale();
      writer.writerWithoutStats().get(cache.name(), key, () -> value, ttl, false);
      writer.statistics().incPuts(cache.name());
    }
  }
}
