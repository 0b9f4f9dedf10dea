/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.spi.StoreKey;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.zip.CRC32;

/**
 * Lets a cache detect a lost marker. A marker records when a tag or a cache was last invalidated.
 *
 * <p>A marker gets a new version when it is created, and with each {@linkplain
 * FillStore#raiseBarrier invalidation}. The store must preserve {@link
 * StoredEntry#markerVersions()}. A {@link FillStore#read} of a marker must return an entry whose
 * epoch is the marker's version, and whose seq is its {@link Marker#logLength()}.
 *
 * <p>Each operation is atomic, runs on the primary and follows the rules of {@link FillStore}.
 */
public interface MarkerStore {
  /** The version of a marker that does not exist. */
  long NO_VERSION = 0;

  /**
   * The state of a marker.
   *
   * @param version its version, or {@link #NO_VERSION}
   * @param barrierMillis its invalidation timestamp; 0 if it has recorded no invalidation
   * @param logLength for a cache's marker, the number of tag invalidations under this version
   * @param ttlMillis its remaining lifetime
   * @param nowMillis the store's clock
   */
  record Marker(long version, long barrierMillis, long logLength, long ttlMillis, long nowMillis) {}

  /**
   * The latest entries in a cache's log of tag invalidations.
   *
   * @param version the version of the cache's marker, or {@link #NO_VERSION}
   * @param length the number of tag invalidations under this version
   * @param complete false if any of the requested entries is no longer stored
   * @param hashes the {@linkplain #hash hashes} of the requested entries
   */
  record TagLog(long version, long length, boolean complete, Set<Integer> hashes) {
    /** Returns the log entry for a tag: the CRC-32 of the given {@link BarrierRequest#label()}. */
    public static int hash(String label) {
      CRC32 crc = new CRC32();
      crc.update(label.getBytes(UTF_8));
      return (int) crc.getValue();
    }

    /** Returns false if the tag with this label is certainly not among the requested entries. */
    public boolean mayContain(String label) {
      return !complete || hashes.contains(hash(label));
    }
  }

  /**
   * Returns the version of a marker that was read as an entry. If the entry has an epoch, the
   * version is that epoch. Otherwise the version is the marker's invalidation timestamp.
   */
  static long versionOf(StoredEntry marker) {
    return marker.epoch() == StoredEntry.NO_EPOCH ? marker.loadStartMillis() : marker.epoch();
  }

  /** Reads a marker without changing it. {@link BarrierRequest#keyOf} gives its key. */
  CompletionStage<Marker> read(StoreKey key);

  /**
   * Creates a missing marker, or extends a marker that would expire too soon. If the key holds
   * unreadable data, that data may have overwritten an invalidation. In that case, the new marker
   * also records an invalidation. Idempotent.
   *
   * @param request the marker and its minimum lifetime
   * @return the marker's state afterwards
   */
  CompletionStage<Marker> keep(BarrierRequest request);

  /**
   * Adds a tag to the cache's log of tag invalidations. It also applies {@link #keep} to the
   * cache-wide marker, which counts the log's entries. Paddock waits for the reply before it
   * invalidates the tag with {@link FillStore#raiseBarrier}.
   *
   * @param request the request that Paddock will pass to {@code raiseBarrier}
   * @return the state of the cache-wide marker afterwards
   */
  CompletionStage<Marker> append(BarrierRequest request);

  /** Reads a cache's log of tag invalidations, starting at index {@code from}. */
  CompletionStage<TagLog> readLog(byte[] space, long from);
}
