/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.Cache;
import dev.paddock.Paddock;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.cache.transaction.ChangeCheck;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records evictions and updates in the change log in Redis, and checks values against it. A value
 * is outdated, and is not stored, if its key or cache has changed since the value could have been
 * read.
 *
 * <p>The log holds the last 16,384 changes, and nothing from before a restart, failover or {@code
 * FLUSHALL}. A value that is older than the log counts as outdated, as does every value while Redis
 * is down. An eviction without an outbox row is logged in the background, so a put that closely
 * follows it may count as outdated too. Each of these cases costs a miss.
 */
final class ChangeLogClient {

  private static final Duration INIT_TIMEOUT = Duration.ofSeconds(2);

  private final Invalidator invalidator;
  private final ChangeLog changeLog;
  private final boolean mayBeCluster;

  /**
   * Deletes the keys of adopted caches. Null for Paddock's own cache manager. Adopted caches may
   * share keys, so their keys enter the change log without the engine's cache prefix.
   */
  private final @Nullable Deleter adoptedDeleter;

  ChangeLogClient(Paddock paddock, @Nullable KeyDeleter adoptedDeleter) {
    this.invalidator = Invalidators.of(paddock);
    this.mayBeCluster =
        adoptedDeleter != null && FactoryTraits.mayBeCluster(adoptedDeleter.route.factory());
    this.changeLog = ChangeLog.open(paddock, mayBeCluster, RedisError::isEvalRefused);
    this.adoptedDeleter = adoptedDeleter;
  }

  Invalidator invalidator() {
    return invalidator;
  }

  /** Creates the change log, which also tests access to it before any value is checked. */
  void initializeLog() {
    ThreadUtils.awaitQuietly(keepLogAlive(), INIT_TIMEOUT);
  }

  /** Keeps the change log from expiring, because values older than the log count as outdated. */
  CompletableFuture<?> keepLogAlive() {
    return changeLog.isUnchanged(List.of(cacheSubject("")), 0, ChangeLog.ANONYMOUS_WRITER, null);
  }

  boolean isLogAvailable() {
    return changeLog.isAvailable();
  }

  /** Adds an outbox row's key or cache to the change log. A tag counts as the whole cache. */
  CompletableFuture<?> logChange(
      Invalidation invalidation, byte @Nullable [] payload, long writer) {
    if (payload == null) {
      boolean oneKey = invalidation.kind() == Invalidation.Kind.KEY;
      return changeLog.record(
          oneKey ? keySubject(invalidation) : cacheSubject(invalidation.cache()),
          writer,
          invalidation);
    }
    AdoptedRow row = AdoptedRow.fromPayload(payload);
    return changeLog.record(
        row.range().isPattern()
            ? cacheSubject(row.cacheName())
            : encodeSubject('K', row.range().bytes()),
        writer,
        invalidation);
  }

  /**
   * Sends the invalidation of an outbox row whose change has been logged. For an adopted cache,
   * deletes the value and revokes its leases directly. If that fails, calls {@code byEngine}, so
   * that the engine queues a retry. For any other cache, only calls {@code byEngine}.
   */
  CompletionStage<?> sendInvalidation(
      Invalidation invalidation, Supplier<CompletionStage<?>> byEngine) {
    if (adoptedDeleter == null) {
      return byEngine.get();
    }
    KeyRange key = KeyRange.key(invalidation.subject());
    // If a cluster's change log is unavailable, the log's shard may be down. Avoid evict(), because
    // it also revokes the lease on the signal key (for custom writers), which may be on that shard.
    CompletionStage<?> evicted =
        mayBeCluster && !changeLog.isAvailable()
            ? adoptedDeleter
                .revoke(List.of(key))
                .thenCompose(done -> adoptedDeleter.delete(key.bytes(), null))
            : adoptedDeleter.evict(List.of(key), true);
    return evicted
        .thenApply(done -> true)
        .exceptionallyCompose(
            failure -> byEngine.get().thenCompose(sent -> CompletableFuture.failedFuture(failure)));
  }

  /** Returns the log's identifier for a key, or for the whole cache if the key is null. */
  ByteBuffer changeLogSubject(String name, Cache<Object, ?> engine, @Nullable Object key) {
    return ByteBuffer.wrap(
        key == null ? cacheSubject(name) : keySubject(invalidator.ofKey(engine, key)));
  }

  /** Logs a change without waiting. If that fails, all earlier values count as outdated. */
  void logChangeInBackground(ByteBuffer subject, long writer) {
    byte[] bytes = new byte[subject.remaining()];
    subject.get(0, bytes);
    var _ = changeLog.record(bytes, writer, null);
  }

  /**
   * Creates a check of whether the key or its cache has changed since a value was read.
   *
   * @param sinceNanos the earliest {@link System#nanoTime} at which the value may have been read
   * @param writer the ID of the thread whose commits do not outdate the value
   */
  ChangeCheck newChangeCheck(
      String name,
      Cache<Object, ?> engine,
      Object key,
      long sinceNanos,
      long writer,
      boolean valueMayPredatePut) {
    Invalidation target = invalidator.ofKey(engine, key);
    List<byte[]> subjects = List.of(keySubject(target), cacheSubject(name));
    long since = invalidator.environment().nanoTime() - (System.nanoTime() - sinceNanos);
    return new ChangeCheck() {
      @Override
      public CompletableFuture<Boolean> isCurrent() {
        CompletableFuture<Boolean> unchanged =
            changeLog.isUnchanged(subjects, since, writer, target);
        // If the log is unavailable, a value that a transaction has loaded cannot be checked.
        // Paddock's own cache manager does not store such a value.
        return adoptedDeleter == null && writer == ChangeLog.ANONYMOUS_WRITER && valueMayPredatePut
            ? unchanged.thenApply(current -> current && changeLog.isAvailable())
            : unchanged;
      }

      @Override
      public boolean valueMayPredatePut() {
        return valueMayPredatePut;
      }
    };
  }

  private byte[] keySubject(Invalidation key) {
    return encodeSubject('K', adoptedDeleter != null ? key.subject() : key.target().bytes());
  }

  private static byte[] cacheSubject(String name) {
    return encodeSubject('C', name.getBytes(UTF_8));
  }

  private static byte[] encodeSubject(char kind, byte[] name) {
    return ByteBuffer.allocate(1 + name.length).put((byte) kind).put(name).array();
  }
}
