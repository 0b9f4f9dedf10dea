/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.CacheConfiguration;
import dev.paddock.Codec;
import dev.paddock.ConfirmLoads;
import dev.paddock.KeyFormat;
import dev.paddock.internal.cache.protocol.StoredEntry;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Passes an application's Redis keys and serialized values through the engine unchanged. Inside the
 * process, a value travels as a payload: a magic number, its TTL in milliseconds, and its bytes.
 */
public final class RawValues implements Codec<Object>, KeyFormat<Object> {
  public static final RawValues INSTANCE = new RawValues(ConfirmLoads.AUTO);

  private static final int MAGIC_NUMBER = 0x50444b41;
  private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;

  /** The longest TTL. Its milliseconds must fit a 16-digit field in a Lua script's argument. */
  private static final Duration MAX_TTL = Duration.ofSeconds(1_000_000_000_000L);

  private final ConfirmLoads confirmLoads;

  private RawValues(ConfirmLoads confirmLoads) {
    this.confirmLoads = confirmLoads;
  }

  /** Returns a cache's {@link ConfirmLoads} mode; {@code NEVER} unless it holds raw values. */
  public static ConfirmLoads confirmLoads(CacheConfiguration<?, ?> config) {
    return config.keyFormat() instanceof RawValues raw ? raw.confirmLoads : ConfirmLoads.NEVER;
  }

  /** Returns whether a cache loads twice if requests arrive during a load after an eviction. */
  public static boolean marksEvictions(CacheConfiguration<?, ?> config) {
    return confirmLoads(config) != ConfirmLoads.NEVER;
  }

  public static Cache<Object, Object> build(CacheBuilder<Object, Object> builder) {
    return build(builder, ConfirmLoads.AUTO);
  }

  /** Builds a cache of raw values. Features that need Paddock's entry header are switched off. */
  public static Cache<Object, Object> build(
      CacheBuilder<Object, Object> builder, ConfirmLoads confirmLoads) {
    return builder
        .keyFormat(new RawValues(confirmLoads))
        .negativeTimeToLive(Duration.ZERO)
        .outageTimeToLive(Duration.ZERO)
        .copyValues(false)
        .maxValueBytes(Integer.MAX_VALUE)
        .build();
  }

  /** Wraps a value with its TTL. A TTL that is null, zero or negative means no expiry. */
  public static byte[] payload(byte[] bytes, @Nullable Duration timeToLive) {
    if (timeToLive == null || timeToLive.isZero() || timeToLive.isNegative()) {
      return wrap(bytes, 0, 0);
    }
    Duration bounded = timeToLive.compareTo(MAX_TTL) > 0 ? MAX_TTL : timeToLive;
    return wrap(bytes, 0, Math.max(1, bounded.toMillis()));
  }

  /** Wraps an application's serialized value in an entry without a TTL or other metadata. */
  public static StoredEntry asStoredEntry(byte[] bytes) {
    return entry(0, payload(bytes, null));
  }

  /** Returns an entry that matches any stored value whose remaining TTL is in the given range. */
  public static StoredEntry placeholderWithTtlRange(long shortestMillis, long longestMillis) {
    return entry(shortestMillis, wrap(new byte[0], 0, Math.max(1, longestMillis)));
  }

  private static StoredEntry entry(long softExpiryMillis, byte[] payload) {
    return new StoredEntry(
        false, false, softExpiryMillis, 0, 0, StoredEntry.NO_EPOCH, 0, 0, payload);
  }

  public static byte[] wrap(byte[] bytes, int from, long ttlMillis) {
    int length = bytes.length - from;
    return ByteBuffer.allocate(HEADER_BYTES + length)
        .putInt(MAGIC_NUMBER)
        .putLong(ttlMillis)
        .put(bytes, from, length)
        .array();
  }

  public static byte[] unwrap(byte[] payload) {
    if (payload.length < HEADER_BYTES || ByteBuffer.wrap(payload).getInt() != MAGIC_NUMBER) {
      throw new IllegalArgumentException(
          "the codec of an adopted cache must encode with AdoptedForm.payload");
    }
    return Arrays.copyOfRange(payload, HEADER_BYTES, payload.length);
  }

  public static long ttlMillis(byte[] payload) {
    return ByteBuffer.wrap(payload).getLong(Integer.BYTES);
  }

  /** Returns a value's SHA-1 in hexadecimal, by which the Lua scripts recognize it. */
  public static String digest(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-1", e);
    }
  }

  @Override
  public byte[] encode(Object payload) {
    return (byte[]) payload;
  }

  @Override
  public Object decode(byte[] payload) {
    return payload;
  }

  @Override
  public byte[] format(Object key) {
    return (byte[]) key;
  }

  @Override
  public int maxBytes() {
    return Integer.MAX_VALUE;
  }
}
