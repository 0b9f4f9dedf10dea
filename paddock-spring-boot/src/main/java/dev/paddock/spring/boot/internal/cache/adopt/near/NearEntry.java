/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.near;

import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A key's copy in a near cache, or a placeholder for it. Entries are compared by identity. */
public class NearEntry {
  /** An estimate of the heap that an entry needs besides its key and value. */
  private static final int OVERHEAD_BYTES = 160;

  final long expiresAtNanos;
  private final byte @Nullable [] value;
  volatile boolean recentlyRead;

  NearEntry(long expiresAtNanos, byte @Nullable [] value) {
    this.expiresAtNanos = expiresAtNanos;
    this.value = value;
  }

  /** Returns the caller's own copy of the value, or null if the caller must read Redis. */
  public byte @Nullable [] value() {
    return value == null ? null : value.clone();
  }

  boolean hasValueOtherThan(byte @Nullable [] other) {
    return value != null && !Arrays.equals(value, other);
  }

  NearEntry withValue(byte[] bytes) {
    return new NearEntry(expiresAtNanos, bytes);
  }

  boolean hasExpired(long now) {
    return now - expiresAtNanos >= 0;
  }

  long sizeWith(KeyRange key) {
    return (long) OVERHEAD_BYTES + key.text().length() + (value == null ? 0 : value.length);
  }
}
