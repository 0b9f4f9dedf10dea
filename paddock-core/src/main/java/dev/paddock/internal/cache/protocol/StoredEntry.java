/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import static java.util.Objects.requireNonNull;

import java.util.List;

/**
 * A cached value as the store keeps it: the encoded payload and its metadata.
 *
 * <p>All timestamps are in milliseconds on the <em>store's</em> clock. An entry is immutable and
 * thread-safe, provided that nobody modifies the payload, which is not copied.
 */
public final class StoredEntry {
  /** The epoch of a value that was written by {@code put} or marked as stale by {@code expire}. */
  public static final long NO_EPOCH = 0;

  /**
   * A placeholder for tags that could not be parsed. It contains the empty tag, which is otherwise
   * invalid. A cache that uses tags reloads an entry that has this placeholder.
   */
  public static final List<String> UNREADABLE_TAGS = List.of("");

  private final boolean negative;
  private final boolean compressed;
  private final long softExpiryMillis;
  private final long loadStartMillis;
  private final long loadMillis;
  private final long epoch;
  private final long seq;
  private final int schemaVersion;
  private final List<String> tags;
  private final List<Long> markerVersions;
  private final byte[] payload;

  /**
   * Creates an entry without tags. The accessors describe the parameters.
   *
   * @param payload the encoded value, not copied
   * @throws IllegalArgumentException if a number other than {@code epoch} is negative
   */
  public StoredEntry(
      boolean negative,
      boolean compressed,
      long softExpiryMillis,
      long loadStartMillis,
      long loadMillis,
      long epoch,
      long seq,
      int schemaVersion,
      byte[] payload) {
    this(
        negative,
        compressed,
        softExpiryMillis,
        loadStartMillis,
        loadMillis,
        epoch,
        seq,
        schemaVersion,
        List.of(),
        payload);
  }

  /**
   * Creates an entry. The accessors describe the parameters.
   *
   * @param tags the tags, which are copied
   * @param payload the encoded value, not copied
   * @throws IllegalArgumentException if a number other than {@code epoch} is negative
   */
  public StoredEntry(
      boolean negative,
      boolean compressed,
      long softExpiryMillis,
      long loadStartMillis,
      long loadMillis,
      long epoch,
      long seq,
      int schemaVersion,
      List<String> tags,
      byte[] payload) {
    this.negative = negative;
    this.compressed = compressed;
    this.softExpiryMillis = requireNonNegative(softExpiryMillis, "softExpiryMillis");
    this.loadStartMillis = requireNonNegative(loadStartMillis, "loadStartMillis");
    this.loadMillis = requireNonNegative(loadMillis, "loadMillis");
    this.epoch = epoch;
    this.seq = requireNonNegative(seq, "seq");
    this.schemaVersion = (int) requireNonNegative(schemaVersion, "schemaVersion");
    this.tags = List.copyOf(tags);
    this.markerVersions = List.of();
    this.payload = requireNonNull(payload, "payload");
  }

  private StoredEntry(StoredEntry entry, long loadStartMillis, List<Long> markerVersions) {
    this.negative = entry.negative;
    this.compressed = entry.compressed;
    this.softExpiryMillis = entry.softExpiryMillis;
    this.loadStartMillis = requireNonNegative(loadStartMillis, "loadStartMillis");
    this.loadMillis = entry.loadMillis;
    this.epoch = entry.epoch;
    this.seq = entry.seq;
    this.schemaVersion = entry.schemaVersion;
    this.tags = entry.tags;
    this.markerVersions = List.copyOf(markerVersions);
    this.payload = entry.payload;
  }

  /** Returns a copy with another {@link #loadStartMillis()}. It shares the payload. */
  public StoredEntry withLoadStart(long millis) {
    return new StoredEntry(this, millis, markerVersions);
  }

  /**
   * Returns a copy that is valid only while its {@linkplain MarkerStore markers} have these
   * versions.
   *
   * @param versions see {@link #markerVersions()}
   * @return the copy, which shares the payload
   * @throws IllegalArgumentException unless there is one version for the cache and one for each tag
   */
  public StoredEntry withMarkerVersions(List<Long> versions) {
    if (versions.size() != tags.size() + 1) {
      throw new IllegalArgumentException(
          "expected " + (tags.size() + 1) + " marker versions, got " + versions.size());
    }
    return new StoredEntry(this, loadStartMillis, versions);
  }

  /**
   * Returns the versions of the {@linkplain MarkerStore markers} that this value depends on.
   *
   * @return the version of the cache's marker, followed by one for each tag; empty if the writer
   *     recorded none
   */
  public List<Long> markerVersions() {
    return markerVersions;
  }

  private static long requireNonNegative(long value, String name) {
    if (value < 0) {
      throw new IllegalArgumentException(name + " must not be negative, is " + value);
    }
    return value;
  }

  /** Returns whether this is a negative entry, which records that the source has no value. */
  public boolean negative() {
    return negative;
  }

  /** Returns whether the payload must be decompressed before it is decoded. */
  public boolean compressed() {
    return compressed;
  }

  /** Returns the time at which the value becomes stale. */
  public long softExpiryMillis() {
    return softExpiryMillis;
  }

  /** Returns the time at which the value's load started. */
  public long loadStartMillis() {
    return loadStartMillis;
  }

  /** Returns how long the value's load took, in milliseconds. */
  public long loadMillis() {
    return loadMillis;
  }

  /** Returns the epoch of the fill lease under which the value was loaded, or {@link #NO_EPOCH}. */
  public long epoch() {
    return epoch;
  }

  /** Returns the fill lease's number within its {@link #epoch}, from 1; 0 if there is no epoch. */
  public long seq() {
    return seq;
  }

  /** Returns the {@link dev.paddock.Codec#schemaVersion()} with which the payload was encoded. */
  public int schemaVersion() {
    return schemaVersion;
  }

  /** Returns the tags of the value as an unmodifiable list. */
  public List<String> tags() {
    return tags;
  }

  /**
   * Returns the payload. The array is not a copy and must not be modified.
   *
   * @return the encoded value; empty for a negative entry, and for a value that encodes to nothing
   */
  public byte[] payload() {
    return payload;
  }

  @Override
  public String toString() {
    return "StoredEntry[negative="
        + negative
        + ", compressed="
        + compressed
        + ", softExpiryMillis="
        + softExpiryMillis
        + ", loadStartMillis="
        + loadStartMillis
        + ", loadMillis="
        + loadMillis
        + ", epoch="
        + Long.toHexString(epoch)
        + ", seq="
        + seq
        + ", schemaVersion="
        + schemaVersion
        + ", tags="
        + tags.size()
        + ", payload="
        + payload.length
        + " bytes]";
  }
}
