/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.KeyRange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes and deletes one of the application's keys, and revokes its leases. Only the calling thread
 * uses it.
 */
public interface KeyWriter<V> {
  void write(V value, @Nullable Duration timeToLive);

  void delete();

  /** Deletes some keys of the same cache-aside with the application's own command. */
  void delete(List<KeyWriter<V>> keys);

  /** Takes this key as a pattern, and deletes what matches with the application's own commands. */
  void deleteMatching();

  Deleter deleter();

  /** Starts some writes on a deleter that may join their first commands into one. */
  default CompletableFuture<?> joined(Function<Deleter, CompletableFuture<?>> writes) {
    return writes.apply(deleter());
  }

  /** Leaves out Paddock's own keys, such as locks, which a wide pattern matches too. */
  static List<byte[]> withoutOwn(List<byte[]> keys) {
    return keys.stream().filter(key -> !KeyRange.key(key).text().startsWith("pdk:")).toList();
  }

  /**
   * Called before each write. Returns true, having revoked the ranges' leases, if a replay might
   * reach another tenant's key, or one whose change was rolled back.
   *
   * @param revokes false for a put that needs no revocation before it
   */
  default boolean revokeWithoutReplay(List<KeyRange> ranges, boolean revokes) {
    return false;
  }

  /** Stops the loads of a write's ranges without waiting, while protection is off. */
  void revokeInBackground(List<KeyRange> ranges);
}
