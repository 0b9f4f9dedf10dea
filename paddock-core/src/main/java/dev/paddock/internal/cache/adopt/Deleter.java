/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Deletes lease records and values over the same connection as the application's writes. No method
 * blocks, and every stage completes. Revoking a lease fails only if the store is unreachable. ACL
 * errors are ignored there, so that the value is still deleted. The default methods revoke nothing,
 * which suits a store whose writes revoke leases themselves.
 */
public interface Deleter {
  /** Keeps a clear from deleting keys that this process wrote after the clear began. */
  interface ClearGuard {
    /** Returns which of the found keys to delete. Writes to them wait until {@link #endBatch}. */
    default List<byte[]> beginBatch(List<byte[]> foundKeys) {
      return foundKeys;
    }

    default void endBatch() {}
  }

  /**
   * The pattern of a whole cache.
   *
   * @param exclusive whether it is known to match nothing but that cache's keys
   */
  record CachePattern(KeyRange range, boolean exclusive) {}

  /**
   * Returns whether values are stored under the engine's own keys. If not, {@link #deleteAll}
   * ignores its {@link ClearGuard}.
   */
  boolean knowsValueKeys();

  /**
   * Returns whether this process takes leases on {@linkplain KeyRange#SIGNAL_PREFIX signal keys}. A
   * put does not touch the signal key, so it has to revoke those leases explicitly.
   */
  default boolean usesSignalKeys() {
    return !knowsValueKeys();
  }

  /** Returns a deleter for replays, whose commands to a dead shard do not delay other commands. */
  default Deleter forReplay() {
    return this;
  }

  /**
   * Returns a deleter for repeating a clear. It lists keys by SCAN where it can, because KEYS
   * blocks the server and may be why the clear failed.
   */
  default Deleter scanning() {
    return this;
  }

  /** Checks the store with a cheap command, and fails if a clear could not succeed now. */
  CompletionStage<?> checkBeforeClear(KeyRange pattern);

  /** Fails if a clear that has just succeeded may have skipped a server. */
  default CompletionStage<?> checkAfterClear() {
    return CompletableFuture.completedFuture(true);
  }

  /** Deletes the lease records of some keys, in one command if possible. */
  default CompletionStage<?> revoke(List<KeyRange> keys) {
    return CompletableFuture.completedFuture(true);
  }

  /** Works like {@link #revoke}, but leaves an eviction's mark in place of each lease record. */
  default CompletionStage<?> revokeAndMark(List<KeyRange> keys) {
    return revoke(keys);
  }

  /** Writes a {@linkplain KeyRange#clearMark clear's mark}. Callers ignore a failure. */
  default CompletionStage<?> markClear(KeyRange mark) {
    return CompletableFuture.completedFuture(true);
  }

  /**
   * Revokes the other loads of a key when a loader writes that key itself. {@code owner} and {@code
   * epoch} identify the writing load. If no other load got a lease, the lease record stays.
   *
   * @param replaceableDigest the digest of a value that the owner's fill may then replace, or null
   */
  default CompletionStage<?> revokeOthers(
      KeyRange key, String owner, long epoch, @Nullable String replaceableDigest) {
    return revoke(List.of(key));
  }

  /**
   * Deletes the leases of matching keys and their {@linkplain KeyRange#SIGNAL_PREFIX signal keys},
   * except for keys that {@code isKept} accepts.
   */
  CompletionStage<?> revokeAll(byte[] pattern, Predicate<byte[]> isKept);

  /**
   * Deletes values and the leases of all their loads, in as few commands as possible.
   *
   * @param marks whether to leave an eviction's mark in place of each lease record
   */
  default CompletionStage<?> evict(List<KeyRange> keys, boolean marks) {
    return CompletableFuture.allOf(
        keys.stream()
            .map(key ->
                revoke(List.of(key, key.toggleSignalPrefix()))
                    .thenCompose(revoked -> delete(key.bytes(), null))
                    .toCompletableFuture())
            .toArray(CompletableFuture[]::new));
  }

  /** Deletes a value, unless it has the given {@link RawValues#digest digest}. */
  CompletionStage<?> delete(byte[] key, @Nullable String keptDigest);

  CompletionStage<?> deleteAll(byte[] pattern, ClearGuard guard);

  /** Does the work of {@link #revokeAll} and then {@link #deleteAll}, in fewer round trips. */
  interface Pipeline {
    CompletionStage<?> clear(byte[] pattern, Predicate<byte[]> isKept, ClearGuard guard);
  }

  /** Returns null if a clear has to await the reply to each of its commands. */
  default @Nullable Pipeline pipeline() {
    return null;
  }

  /** Returns the pattern of the cache that a range is in, or null if the key prefix is unknown. */
  @Nullable CachePattern cachePatternOf(KeyRange range);
}
