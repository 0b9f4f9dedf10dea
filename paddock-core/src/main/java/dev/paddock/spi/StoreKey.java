/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A full key in the store, as bytes. It names a cached value, such as {@code <prefix><cache
 * name>:<key>}, or one of Paddock's own records, such as a load limit or the change log.
 *
 * <p>Instances are immutable and thread-safe. Two keys are equal if their bytes are equal.
 */
public final class StoreKey {
  private final byte[] bytes;
  private final int hash;
  private final int keySpaceLength;

  private StoreKey(byte[] bytes, int keySpaceLength) {
    this.bytes = bytes;
    this.hash = Arrays.hashCode(bytes);
    this.keySpaceLength = keySpaceLength;
  }

  /** Creates a key from a copy of the given bytes, which include the prefix. */
  public static StoreKey of(byte[] bytes) {
    return new StoreKey(requireNonNull(bytes, "bytes").clone(), 0);
  }

  /** Creates a key from the UTF-8 encoding of the given text, which includes the prefix. */
  public static StoreKey of(String name) {
    return new StoreKey(name.getBytes(UTF_8), 0);
  }

  /** Creates a key from a cache's {@linkplain #space() key space} and the bytes that follow it. */
  public static StoreKey of(byte[] space, byte[] rest) {
    byte[] all = Arrays.copyOf(space, space.length + rest.length);
    System.arraycopy(rest, 0, all, space.length, rest.length);
    return new StoreKey(all, space.length);
  }

  /**
   * Returns the key space, {@code <prefix><cache name>:}, which all keys of a cache share. Change
   * notifications are published per key space. {@link #equals} ignores where the space ends.
   *
   * @return a copy of the bytes; empty if the key was created without a separate space
   */
  public byte[] space() {
    return Arrays.copyOf(bytes, keySpaceLength);
  }

  /** Returns the bytes of the key. The array is not a copy and must not be modified. */
  public byte[] bytes() {
    return bytes;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof StoreKey that && hash == that.hash && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return hash;
  }

  /**
   * Returns the key as text for messages. Malformed UTF-8 appears as U+FFFD, and control characters
   * are escaped so that a key cannot forge log lines.
   */
  @Override
  public String toString() {
    String text = new String(bytes, UTF_8);
    if (text.chars().noneMatch(Character::isISOControl)) {
      return text;
    }
    StringBuilder shown = new StringBuilder(text.length() + 16);
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isISOControl(c)) {
        shown.append(String.format("\\u%04x", (int) c));
      } else {
        shown.append(c);
      }
    }
    return shown.toString();
  }
}
