/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.zip.CRC32;

/**
 * Lets a cache detect that a marker, the record of a tag's or a cache's last invalidation, was
 * lost.
 *
 * <p>A marker gets a new version whenever it is created or {@linkplain FillStore#raiseBarrier
 * raised}. The store must preserve {@link StoredEntry#markerVersions()}, and a {@link
 * FillStore#read} of a marker must return its version as the epoch and its log length as the seq.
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
   * @param barrierMillis its invalidation timestamp; 0 if it was not raised since it was created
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
    /**
     * Returns the log entry for a tag, which is the CRC-32 of its {@link BarrierRequest#label()}.
     */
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
   * Returns the version of a marker that was read as an entry. That is its epoch, or its timestamp
   * if it has no epoch.
   */
  static long versionOf(StoredEntry marker) {
    return marker.epoch() == StoredEntry.NO_EPOCH ? marker.loadStartMillis() : marker.epoch();
  }

  /** Reads a marker without changing it. {@link BarrierRequest#keyOf} gives its key. */
  CompletionStage<Marker> read(StoreKey key);

  /**
   * Creates a marker if it is missing, and extends its lifetime if that is too short. Unreadable
   * data in its place is replaced by a raised marker. Idempotent.
   *
   * @param request the marker and its minimum lifetime
   * @return its state afterwards
   */
  CompletionStage<Marker> keep(BarrierRequest request);

  /**
   * Appends a tag to its cache's log, and {@linkplain #keep creates or extends} the cache's marker.
   * Must complete before the tag's marker is raised.
   *
   * @param request the request that will raise the tag's marker
   * @return the state of the cache's marker afterwards
   */
  CompletionStage<Marker> append(BarrierRequest request);

  /** Reads a cache's log of tag invalidations, starting at index {@code from}. */
  CompletionStage<TagLog> readLog(byte[] space, long from);
}
