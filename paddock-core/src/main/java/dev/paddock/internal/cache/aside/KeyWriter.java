/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Writes and deletes one of the application's keys, and revokes its leases. Not thread-safe. */
public interface KeyWriter<V> {
  void write(V value, @Nullable Duration timeToLive);

  void delete();

  /** Deletes the given keys, which belong to this key's cache-aside, with a plain command. */
  void delete(List<KeyWriter<V>> keys);

  /** Treats this key as a pattern, and deletes the matching keys with the application's client. */
  void deleteMatching();

  Deleter deleter();

  /** Called on the application's thread before it deletes ranges of a protected cache-aside. */
  void beforeDelete(List<KeyRange> ranges);

  /** Called on the application's thread before the engine stores its loaded value. */
  default void beforeFill(byte[] value) {}

  /** Calls {@code writes} with a deleter that may combine several deletes into one command. */
  default CompletableFuture<?> startBatch(Function<Deleter, CompletableFuture<?>> writes) {
    return writes.apply(deleter());
  }

  /** Returns whether a batch is only a few commands, and takes no connection from a pool. */
  default boolean canOverlapBatches() {
    return false;
  }

  /** Leaves out Paddock's own keys, such as locks, which a wide pattern matches too. */
  static List<byte[]> withoutPaddockKeys(List<byte[]> keys) {
    return keys.stream().filter(key -> !KeyRange.key(key).text().startsWith("pdk:")).toList();
  }

  /**
   * If replaying the caller's next write would be unsafe, revokes the ranges' leases and returns
   * true. A replay is unsafe if it could reach another tenant's key or repeat a rolled-back change.
   *
   * @param revokes false to skip the revocation, for a put that needs none
   */
  default boolean revokeIfReplayUnsafe(List<KeyRange> ranges, boolean revokes) {
    return false;
  }

  /** Revokes the ranges' leases without waiting for the reply. Used while protection is off. */
  void revokeInBackground(List<KeyRange> ranges);
}
