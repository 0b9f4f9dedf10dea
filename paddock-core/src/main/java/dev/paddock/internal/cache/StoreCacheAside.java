/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import static java.util.Objects.requireNonNull;

import dev.paddock.Cache;
import dev.paddock.CacheAside;
import dev.paddock.Codec;
import dev.paddock.PaddockClosedException;
import dev.paddock.StoreException;
import dev.paddock.internal.Checks;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.StoreCallback;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.aside.AsideKey;
import dev.paddock.internal.cache.aside.DefaultCacheAside;
import dev.paddock.internal.cache.aside.KeyWriter;
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.internal.cache.store.StoreGateway;
import dev.paddock.spi.StoreKey;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Cache-aside in plain Java: the application's commands go through the engine's own store. */
public final class StoreCacheAside<V> implements Deleter {
  private static final KeyRange UNUSED_KEY = new KeyRange(KeyRange.SIGNAL_PREFIX + "probe", false);

  private final CacheEngine<?, ?> cache;
  private final EngineContext engine;
  private final StoreGateway gateway;
  private final Codec<V> codec;
  private final boolean failsAfterMaxWait;

  private StoreCacheAside(CacheEngine<?, ?> cache, Codec<V> codec, boolean failsAfterMaxWait) {
    this.cache = cache;
    this.engine = cache.context.engine();
    this.gateway = engine.gateway();
    this.codec = codec;
    this.failsAfterMaxWait = failsAfterMaxWait;
  }

  /** Wraps a cache that {@link Engine#openAdoptedCache} has built. */
  public static <V> CacheAside<String, V> of(
      Cache<?, ?> cache, Codec<V> codec, boolean failsAfterMaxWait) {
    StoreCacheAside<V> aside =
        new StoreCacheAside<>((CacheEngine<?, ?>) cache, codec, failsAfterMaxWait);
    return new DefaultCacheAside<>(aside::key);
  }

  private AsideKey<V> key(String key) {
    if (engine.isClosed()) {
      throw new PaddockClosedException("closed: can't use the cache " + cache.name());
    }
    return new Key(Checks.encodeUtf8("the key", key));
  }

  private StoreKey toStoreKey(byte[] key) {
    return StoreKey.of(cache.context.space().prefix(), key);
  }

  private <T> CompletableFuture<@Nullable T> sendCommand(
      String operation, StoreKey key, Supplier<CompletionStage<T>> command) {
    CompletableFuture<@Nullable T> result = new CompletableFuture<>();
    gateway.callIfAvailable(cache.name(), operation, key, command, completing(result), null);
    return result;
  }

  private static <T> StoreCallback<T> completing(CompletableFuture<@Nullable T> result) {
    return (reply, error) -> {
      if (error == null) {
        result.complete(reply);
      } else {
        result.completeExceptionally(error);
      }
    };
  }

  /** Waits for a reply. It needs no timeout, because the gateway enforces one. */
  private static <T> @Nullable T await(CompletableFuture<@Nullable T> reply) {
    try {
      return reply.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StoreException cause ? cause : e;
    }
  }

  @Override
  public boolean knowsValueKeys() {
    return true;
  }

  /** Ignores {@code keep} and always deletes the key. At worst, that costs an extra load. */
  @Override
  public CompletableFuture<@Nullable Void> delete(byte[] key, @Nullable String keep) {
    StoreKey storeKey = toStoreKey(key);
    return sendCommand("INVALIDATE", storeKey, () -> gateway.store().invalidate(storeKey, 0));
  }

  /** Deletes an unused key. A failure without a known reply counts as an outage. */
  @Override
  public CompletionStage<?> checkBeforeClear(KeyRange pattern) {
    return delete(UNUSED_KEY.bytes(), null)
        .exceptionallyCompose(failure -> {
          RedisError error = RedisError.of(failure);
          return error == RedisError.OTHER || error.preventsClear()
              ? CompletableFuture.failedFuture(failure)
              : CompletableFuture.completedFuture(null);
        });
  }

  /** Revokes leases by invalidating the leased keys, which the caller is about to delete anyway. */
  @Override
  public CompletionStage<?> revokeAll(byte[] pattern, Predicate<byte[]> isKept) {
    Predicate<KeyRange> matches = KeyRange.pattern(pattern).matcher();
    ClearGuard leaseGuard =
        new ClearGuard() {
          @Override
          public List<byte[]> beginBatch(List<byte[]> found) {
            return found.stream()
                .filter(key -> matches.test(KeyRange.key(key)) && !isKept.test(key))
                .toList();
          }
        };
    return scanAndDelete(pattern, true, leaseGuard);
  }

  @Override
  public CompletableFuture<?> deleteAll(byte[] pattern, ClearGuard guard) {
    return scanAndDelete(pattern, false, guard);
  }

  private CompletableFuture<@Nullable Void> scanAndDelete(
      byte[] pattern, boolean leasedOnly, ClearGuard guard) {
    CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
    scanAndDelete(toStoreKey(pattern), leasedOnly, guard, null, done);
    return done;
  }

  /** Deletes the keys of each SCAN page in turn. Pages share one future, which bounds memory. */
  private void scanAndDelete(
      StoreKey pattern,
      boolean leasedOnly,
      ClearGuard guard,
      @Nullable String cursor,
      CompletableFuture<@Nullable Void> done) {
    var _ =
        sendCommand("SCAN", pattern, () -> gateway.store().scan(pattern, leasedOnly, cursor))
            .thenCompose(page ->
                delete(guard.beginBatch(KeyWriter.withoutPaddockKeys(requireNonNull(page).keys())))
                    .whenComplete((deleted, failure) -> guard.endBatch())
                    .thenApply(deleted -> page))
            .whenComplete((page, failure) -> {
              if (failure != null) {
                done.completeExceptionally(failure);
              } else if (requireNonNull(page).next() == null) {
                done.complete(null);
              } else {
                scanAndDelete(pattern, leasedOnly, guard, page.next(), done);
              }
            });
  }

  private CompletableFuture<@Nullable Void> delete(List<byte[]> keys) {
    return CompletableFuture.allOf(
        keys.stream().map(key -> delete(key, null)).toArray(CompletableFuture[]::new));
  }

  @Override
  public @Nullable CachePattern cachePatternOf(KeyRange range) {
    return null;
  }

  private final class Key extends AsideKey<V> {
    private final byte[] bytes;
    private final StoreKey storeKey;
    private final long startNanos = engine.env().nanoTime();

    Key(byte[] bytes) {
      this.bytes = bytes;
      this.storeKey = toStoreKey(bytes);
    }

    @Override
    public boolean hasEngine() {
      return cache.isEnabled();
    }

    @Override
    public Protector protector() {
      return cache.protector();
    }

    @Override
    public boolean failsAfterMaxWait() {
      return failsAfterMaxWait;
    }

    @Override
    public Object id() {
      return List.of(engine, ByteBuffer.wrap(bytes));
    }

    @Override
    public byte[] engineKey() {
      return bytes;
    }

    @Override
    public byte[] encode(V value) {
      return codec.encode(value);
    }

    @Override
    public V deserialize(byte[] value) {
      return codec.decode(value);
    }

    @Override
    public @Nullable V read() {
      return valueOf(readHere());
    }

    @Override
    public void prefetch(List<AsideKey<V>> asideKeys) {
      List<Key> keys = asideKeys.stream().map(key -> (Key) key).toList();
      Function<StoreKey, CompletionStage<ReadReply>> batch =
          gateway.readAll(keys.stream().map(key -> key.storeKey).toList());
      List<CompletableFuture<@Nullable ReadReply>> replies =
          keys.stream().map(key -> key.receive(batch, keys.size())).toList();
      StoreException failure = null;
      for (int i = 0; i < keys.size(); i++) {
        try {
          keys.get(i).setPrefetched(keys.get(i).valueOf(await(replies.get(i))));
        } catch (StoreException e) {
          // Keep the other replies, because only one shard may be down.
          failure = e;
        }
      }
      if (failure != null) {
        throw failure;
      }
    }

    private CompletableFuture<@Nullable ReadReply> receive(
        Function<StoreKey, CompletionStage<ReadReply>> batch, int batchSize) {
      CompletableFuture<@Nullable ReadReply> reply = new CompletableFuture<>();
      gateway.receiveBatchReply(
          cache.name(), storeKey, batchSize, () -> batch.apply(storeKey), completing(reply));
      // MGET reports a key of another type as missing, and only GET can tell them apart.
      return reply.thenCompose(found ->
          found instanceof ReadReply.Found
              ? reply
              : sendCommand("GET", storeKey, () -> gateway.store().read(storeKey)));
    }

    private @Nullable ReadReply readHere() {
      return await(sendCommand("GET", storeKey, () -> gateway.store().readHere(storeKey)));
    }

    private @Nullable V valueOf(@Nullable ReadReply reply) {
      throwIfWrongType(reply);
      return reply instanceof ReadReply.Found found
          ? deserialize(RawValues.unwrap(found.entry().payload()))
          : null;
    }

    private void throwIfWrongType(@Nullable ReadReply reply) {
      if (reply instanceof ReadReply.Unreadable) {
        throw AsideKey.wrongTypeException(StoreKey.of(bytes), null);
      }
    }

    @Override
    public void throwIfWrongType() {
      throwIfWrongType(readHere());
    }

    @Override
    public KeyWriter<V> writer() {
      return new Writer(bytes, storeKey);
    }

    @Override
    public <T extends @Nullable Object> T withCircuitBreaker(Supplier<T> read) {
      try {
        return read.get();
      } catch (StoreException e) {
        throw new StoreUnavailableException();
      }
    }

    @Override
    public boolean wasEvictedByCaller() {
      return protector().ownEvictions().cover(bytes);
    }

    @Override
    public Claimant claimant() {
      return Claimant.UNKNOWN.withWaitedNanos(engine.env().nanoTime() - startNanos);
    }
  }

  private final class Writer implements KeyWriter<V> {
    private final byte[] bytes;
    private final StoreKey storeKey;

    Writer(byte[] bytes, StoreKey storeKey) {
      this.bytes = bytes;
      this.storeKey = storeKey;
    }

    @Override
    public void write(V value, @Nullable Duration timeToLive) {
      byte[] payload = RawValues.payload(codec.encode(value), timeToLive);
      StoredEntry entry =
          new StoredEntry(false, false, 0, 0, 0, StoredEntry.NO_EPOCH, 0, 0, payload);
      // The store ignores the TTL argument, and uses the one in the payload.
      PutOutcome outcome =
          await(
              sendCommand(
                  "PUT",
                  storeKey,
                  () -> gateway.store().put(storeKey, entry, 1, gateway.timeoutMillis())));
      if (outcome != PutOutcome.STORED) {
        String reason = outcome == PutOutcome.REFUSED ? "is out of memory" : "was too slow";
        throw StoreFailures.noEffect("PUT of " + storeKey + " failed: the store " + reason);
      }
    }

    @Override
    public void delete() {
      await(StoreCacheAside.this.delete(bytes, null));
    }

    @Override
    public void delete(List<KeyWriter<V>> keys) {
      await(StoreCacheAside.this.delete(keys.stream().map(each -> ((Writer) each).bytes).toList()));
    }

    @Override
    public void deleteMatching() {
      await(scanAndDelete(bytes, false, new ClearGuard() {}));
    }

    @Override
    public Deleter deleter() {
      return StoreCacheAside.this;
    }

    @Override
    public void beforeDelete(List<KeyRange> ranges) {
      ranges.forEach(cache.protector().ownEvictions()::add);
    }

    @Override
    public void revokeInBackground(List<KeyRange> ranges) {
      cache
          .protector()
          .writeSequencer()
          .revokeLeases(ranges, deleter(), ActiveLoad.grantsOfCurrentThread());
    }
  }
}
