/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreOptions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Protects values that an application already keeps in Redis, without changing their keys, bytes or
 * TTLs. Only lease records are added, which a fill may turn into a {@linkplain
 * dev.paddock.internal.cache.protocol.FillRequest.Receipt receipt}. Meant for framework
 * integrations.
 *
 * <p>In a cache of adopted values, the key format's output is the full Redis key; the cache's name
 * and prefix are not part of it. The codec must wrap values with {@link #payload} and unwrap them
 * with {@link #bytes}. A value is fresh while it exists, and {@code expire} removes it. Features
 * that need a header are unavailable: negative entries, stale values, early refresh, compression,
 * schema versions and tags.
 *
 * <p>A fill is refused if the key was invalidated or put during the load, if its lease record was
 * deleted, or if any client has stored another value. Deleting only the value does not stop a load
 * that began with a miss from storing its result.
 */
public final class AdoptedForm {
  private static final byte[] LEASE_KEY_PREFIX = "pdk:adopted:{".getBytes(US_ASCII);
  private static final byte[] LEASE_GLOB_PREFIX = "pdk:adopted:{*}:".getBytes(US_ASCII);

  private AdoptedForm() {}

  /**
   * Opens a store of adopted values, like {@link RedisFillStore#open}.
   *
   * @param transport the connection; it is closed with the store, or if opening fails
   */
  public static RedisFillStore open(
      RedisTransport transport, Environment environment, StoreOptions options) {
    return RedisFillStore.open(transport, environment, options).adopted();
  }

  /**
   * Opens a store of adopted values without blocking, like {@link RedisFillStore#openAsync}.
   *
   * @param transport the connection; it is closed with the store, or if opening fails
   */
  public static CompletionStage<RedisFillStore> openAsync(
      RedisTransport transport, Environment environment, StoreOptions options) {
    return RedisFillStore.openAsync(transport, environment, options)
        .thenApply(RedisFillStore::adopted);
  }

  /**
   * Makes a Redis store factory open stores of adopted values.
   *
   * @param factory a factory of {@link RedisFillStore}s, such as those for Lettuce and Jedis
   * @return a factory with the same connection settings
   */
  public static StoreFactory over(StoreFactory factory) {
    requireNonNull(factory, "factory");
    return (environment, options) -> factory.open(environment, options).adopted();
  }

  /**
   * Combines a value and its TTL into a payload. The cache's own TTL and jitter do not apply.
   *
   * @param bytes the value to store in Redis
   * @param timeToLive truncated to milliseconds (at least 1); null, zero or negative for no expiry
   * @return the payload, which the codec's {@code encode} must return
   */
  public static byte[] payload(byte[] bytes, @Nullable Duration timeToLive) {
    return RawValues.payload(bytes, timeToLive);
  }

  /**
   * Extracts the application's bytes from a payload. Payloads read from Redis carry no TTL.
   *
   * @param payload what the cache's codec is given to decode
   * @return a copy of the value as stored in Redis
   * @throws IllegalArgumentException if it is not the payload of an adopted value
   */
  public static byte[] bytes(byte[] payload) {
    return RawValues.unwrap(payload);
  }

  /**
   * Returns the key of a value's lease record. Deleting the record prevents loads in progress from
   * storing their values.
   *
   * @param key the value's full Redis key
   * @return a key in the same cluster slot
   */
  public static byte[] leaseKey(byte[] key) {
    return SlotTags.keyInSameSlot(LEASE_KEY_PREFIX, key);
  }

  /**
   * Returns a pattern for the lease records of some values. To clear a cache, delete these records
   * first and the values afterwards. A load that began earlier then either cannot store its value,
   * or has its value deleted.
   *
   * @param keyPattern a Redis glob pattern for the values' keys
   * @return a glob pattern that matches only lease records of adopted values
   */
  public static byte[] leasePattern(byte[] keyPattern) {
    return ByteBuffer.allocate(LEASE_GLOB_PREFIX.length + keyPattern.length)
        .put(LEASE_GLOB_PREFIX)
        .put(keyPattern)
        .array();
  }
}
