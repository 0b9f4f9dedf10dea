/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.Paddock;
import dev.paddock.PaddockException;
import dev.paddock.cli.tool.Address;
import dev.paddock.cli.tool.MasterConnections;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.MarkerStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreKey;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.api.StatefulRedisConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Accesses cached values through Paddock's store, and their TTLs and leases directly in Redis. */
final class CacheInspector implements AutoCloseable {
  private final Paddock paddock;
  private final FillStore store;
  private final MasterConnections masters;
  private final Duration timeout;

  private CacheInspector(
      Paddock paddock, FillStore store, MasterConnections masters, Duration timeout) {
    this.paddock = paddock;
    this.store = store;
    this.masters = masters;
    this.timeout = timeout;
  }

  /**
   * Connects to Redis.
   *
   * @throws PaddockException if the connection fails
   * @throws IllegalArgumentException if the address is a Redlock, which stores no values
   */
  static CacheInspector open(Address address, Duration timeout) {
    StoreFactory factory = address.cacheStore();
    AtomicReference<@Nullable FillStore> opened = new AtomicReference<>();
    Paddock paddock =
        Paddock.newBuilder()
            .connectTimeout(timeout)
            .commandTimeout(timeout)
            .store((environment, options) -> {
              FillStore store = factory.open(environment, options);
              opened.set(store);
              return store;
            })
            .build();
    return new CacheInspector(
        paddock, requireNonNull(opened.get()), new MasterConnections(address, timeout), timeout);
  }

  /** Returns the common prefix of a cache's Redis keys. */
  static byte[] namespace(String prefix, String cache) {
    return (prefix + cache + ":").getBytes(UTF_8);
  }

  Paddock paddock() {
    return paddock;
  }

  FillStore store() {
    return store;
  }

  CacheScanner scanner(String prefix, String cache) {
    return new CacheScanner(masters, store, timeout, prefix, cache);
  }

  void warnOfReplica(Terminal terminal) {
    masters.warnIfReplica(terminal);
  }

  /** Throws if Redis does not respond. Uses a read, so it needs no extra ACL permission. */
  void checkReachable(byte[] namespace) throws InterruptedException {
    var _ = await("GET", store.read(BarrierRequest.keyOf(namespace, null)));
  }

  ValueView inspect(byte[] namespace, StoreKey key) throws InterruptedException {
    return inspect(namespace, key, false);
  }

  /** Inspects the key as Spring's RedisCacheManager writes it, with two colons. */
  ValueView inspectAdopted(byte[] namespace, String key) throws InterruptedException {
    String springPrefix = new String(namespace, UTF_8) + ":";
    return inspect(
        namespace, StoreKey.of(key.startsWith(springPrefix) ? key : springPrefix + key), true);
  }

  private ValueView inspect(byte[] namespace, StoreKey key, boolean adopted)
      throws InterruptedException {
    ReadReply reply = await("GET", store.read(key));
    StatefulRedisConnection<byte[], byte[]> connection = masters.forKey(key.bytes());
    long left = connection.sync().pttl(key.bytes());
    long bytes = sizeInBytes(connection, key.bytes(), reply);
    byte[] record = null;
    boolean foreign = false;
    try {
      record =
          connection
              .sync()
              .get(adopted ? AdoptedForm.leaseKey(key.bytes()) : StoredForm.fillLeaseKey(key));
    } catch (RedisCommandExecutionException e) {
      CacheScanner.rethrowUnlessWrongType(e);
      foreign = true;
    }
    StoredForm.FillLease lease = record == null ? null : StoredForm.fillLease(record);
    boolean marked = record != null && StoredForm.isEvictionMark(record);
    // An adopted value may also have a receipt in its lease key.
    foreign |= record != null && lease == null && !marked && !adopted;
    Map<String, Long> invalidationTimes = new TreeMap<>();
    List<Long> versions = new ArrayList<>();
    versions.add(readMarker(invalidationTimes, namespace, null));
    if (reply instanceof ReadReply.Found found
        && !found.entry().tags().equals(StoredEntry.UNREADABLE_TAGS)) {
      for (String tag : found.entry().tags()) {
        versions.add(readMarker(invalidationTimes, namespace, tag));
      }
    }
    return new ValueView(
        key.toString(),
        adopted,
        reply,
        bytes,
        left,
        lease,
        marked,
        foreign,
        invalidationTimes,
        versions,
        store.nowMillis(key));
  }

  private static long sizeInBytes(
      StatefulRedisConnection<byte[], byte[]> connection, byte[] key, ReadReply reply) {
    if (reply instanceof ReadReply.Missing) {
      return 0;
    }
    try {
      return connection.sync().strlen(key);
    } catch (RedisCommandExecutionException e) {
      CacheScanner.rethrowUnlessWrongType(e);
      return 0;
    }
  }

  /**
   * Reads the marker key, which records the invalidations of a tag, or of the whole cache if the
   * tag is null. Returns the marker's version, and adds its timestamp, if any, to {@code
   * invalidationTimes}.
   */
  private long readMarker(
      Map<String, Long> invalidationTimes, byte[] namespace, @Nullable String tag)
      throws InterruptedException {
    if (await("GET", store.read(BarrierRequest.keyOf(namespace, tag)))
        instanceof ReadReply.Found found) {
      if (found.entry().loadStartMillis() > 0) {
        invalidationTimes.put(tag == null ? "" : tag, found.entry().loadStartMillis());
      }
      return MarkerStore.versionOf(found.entry());
    }
    return MarkerStore.NO_VERSION;
  }

  private <T> T await(String operation, CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof PaddockException known
          ? known
          : StoreFailures.unknownOutcome(operation + " has failed", e);
    } catch (TimeoutException e) {
      throw StoreFailures.unknownOutcome(
          "no answer to " + operation + " within " + timeout.toMillis() + " ms", e);
    }
  }

  static StoreKey key(byte[] namespace, String key) {
    return StoreKey.of(namespace, key.getBytes(UTF_8));
  }

  @Override
  public void close() {
    masters.close();
    paddock.close();
  }
}
