/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.aside;

import static java.util.Objects.requireNonNullElse;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.adopt.Claimant;
import dev.paddock.internal.adopt.ObserveModeStats;
import dev.paddock.internal.adopt.Protector;
import dev.paddock.internal.adopt.miss.ActiveLoad;
import dev.paddock.internal.aside.AsideKey;
import dev.paddock.internal.aside.BulkGet;
import dev.paddock.internal.aside.KeyRead;
import dev.paddock.internal.aside.SerializationWarning;
import dev.paddock.spi.StoreKey;
import dev.paddock.spring.boot.internal.adoption.AdoptedWriter;
import dev.paddock.spring.boot.internal.adoption.CacheExpiry;
import dev.paddock.spring.boot.internal.adoption.CacheGraph;
import dev.paddock.spring.boot.internal.load.CallTrace;
import dev.paddock.spring.boot.internal.load.Caller;
import dev.paddock.spring.boot.internal.load.ClaimableEntry;
import dev.paddock.spring.boot.internal.load.ExpectedPut;
import dev.paddock.spring.boot.internal.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.load.SharedLoad;
import dev.paddock.spring.boot.internal.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.transaction.WriteIntent;
import dev.paddock.spring.boot.internal.transaction.WriteTiming;
import dev.paddock.spring.boot.internal.writer.AdoptedEntry;
import dev.paddock.spring.boot.internal.writer.BulkWriterRead;
import dev.paddock.spring.boot.internal.writer.CustomWriterEntry;
import dev.paddock.spring.boot.internal.writer.EarlyRefreshHit;
import dev.paddock.spring.boot.internal.writer.ReadObserver;
import dev.paddock.spring.boot.internal.writer.ReadObserver.ReadOutcome;
import dev.paddock.spring.boot.internal.writer.ReadObserver.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.cache.support.AbstractValueAdaptingCache;
import org.springframework.cache.support.NullValue;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.serializer.SerializationException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Reads the keys of one call through a Spring cache. A miss gets the same entry as the miss of a
 * {@code Cacheable} method, and its value goes through the cache's own {@code put}.
 */
final class SpringCachePage<K> implements BulkGet.Page<K, Object> {
  private final Cache cache;
  private final Class<?> callSite;
  private final Supplier<CallTrace> traceSupplier;
  private @Nullable Caller caller;
  private @Nullable ObserveModeStats observeStats;
  private @Nullable Boolean storesNulls;

  /** Whether a read has failed. No more are sent then, so the caller waits for one timeout. */
  private boolean readFailed;

  private boolean putFailed;

  SpringCachePage(Cache cache, Class<?> callSite, Supplier<CallTrace> traceSupplier) {
    this.cache = cache;
    this.callSite = callSite;
    this.traceSupplier = traceSupplier;
  }

  @Override
  public List<KeyRead<Object>> read(List<K> keys) {
    // Describe the caller anew, because each chunk may wait, and may leave puts for a commit.
    caller = null;
    RedisCacheFormat format = keys.size() == 1 || readFailed ? null : RedisCacheFormat.of(cache);
    List<@Nullable Reply> replies = format == null ? null : readTogether(keys, format);
    List<KeyRead<Object>> reads = new ArrayList<>(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      Reply reply = replies == null ? null : replies.get(i);
      if (format == null || reply == null) {
        reads.add(readAlone(keys.get(i)));
      } else {
        ValueWrapper hit = reply.value() == null ? null : format.decodeValue(reply.value());
        reads.add(afterRead(keys.get(i), reply, hit, format::decodeValue));
      }
    }
    return reads;
  }

  /** Returns null if all keys must be read alone. */
  private @Nullable List<@Nullable Reply> readTogether(List<K> keys, RedisCacheFormat format) {
    BulkWriterRead bulk = AdoptedWriter.bulkReadOf(format.getNativeCache(), format.getName());
    if (bulk == null) {
      return null;
    }
    List<byte[]> names = keys.stream().map(format::encodeKey).toList();
    try {
      return bulk.read(names);
    } catch (DataAccessException e) {
      onReadFailed(e);
      return null;
    }
  }

  private void onReadFailed(DataAccessException failure) {
    if (Thread.currentThread().isInterrupted()) {
      throw failure;
    }
    readFailed = true;
  }

  private KeyRead<Object> readAlone(K key) {
    ReadObserver observer = new ReadObserver(cache, key);
    observer.ignoreErrors(readFailed);
    ValueWrapper hit;
    try {
      hit = observer.<@Nullable ValueWrapper>observe(() -> cache.get(key));
    } catch (DataAccessException e) {
      if (RedisError.of(e) == RedisError.WRONG_TYPE) {
        throw AsideKey.wrongTypeException(describe(observer.reply()), e);
      }
      if (readFailed || !observer.reachedWriter()) {
        throw e;
      }
      onReadFailed(e);
      return readAlone(key);
    }
    Reply reply = observer.reply();
    if (reply == null) {
      observeStats = observer.observeStats();
      return hit == null
          ? new KeyRead.Unprotected<>(value -> putIfCacheable(key, value))
          : new KeyRead.Hit<>(hit.get());
    }
    Function<byte[], @Nullable ValueWrapper> decoder =
        bytes ->
            observer.copyForDecoding(bytes).<@Nullable ValueWrapper>observe(() -> cache.get(key));
    return afterRead(key, reply, hit, decoder);
  }

  private Object describe(@Nullable Reply reply) {
    return reply == null
        ? "of a value in " + cache.getName()
        : StoreKey.of(reply.writerKey().key());
  }

  private KeyRead<Object> afterRead(
      K key,
      Reply reply,
      @Nullable ValueWrapper hit,
      Function<byte[], @Nullable ValueWrapper> decoder) {
    if (hit != null && !isRefreshDue(reply)) {
      return new KeyRead.Hit<>(hit.get());
    }
    Supplier<Claimant> claimant = this::newClaimant;
    ActiveLoad parent = ActiveLoad.current();
    if (!reply.allowsSharedLoad()) {
      UnsharedEntry entry = new UnsharedEntry(reply.writerKey().cache().protector(), false);
      return newLoad(key, entry).toKeyRead(() -> entry.newClaimLoop(claimant, parent), () -> true);
    }
    ClaimableEntry entry =
        reply.writerKey().writer().allowsDirectAccess()
            ? newAdoptedEntry(key, reply, hit, decoder)
            : new CustomWriterEntry(reply, WriteTiming.of(cache), decoder);
    return newLoad(key, entry)
        .toKeyRead(() -> entry.newClaimLoop(claimant, parent), () -> !putFailed);
  }

  private boolean isRefreshDue(Reply hit) {
    return hit.writerKey().cache().protector().earlyRefresher() != null
        && !ActiveLoad.isDeeplyNested()
        && EarlyRefreshHit.shouldRefreshAfterHit(
            hit, callSite, TransactionSynchronizationManager.isActualTransactionActive());
  }

  private AdoptedEntry newAdoptedEntry(
      K key,
      Reply reply,
      @Nullable ValueWrapper dueHit,
      Function<byte[], @Nullable ValueWrapper> decoder) {
    EarlyRefreshHit refresh =
        dueHit == null
            ? null
            : new EarlyRefreshHit(
                reply,
                dueHit.get(),
                () -> CacheExpiry.timeToLiveOf(reply.writerKey(), cache, key, dueHit.get()));
    AdoptedEntry entry =
        new AdoptedEntry(
            reply, /* isSyncMethod= */ false, WriteTiming.of(cache), decoder, _ -> {}, refresh);
    if (reply.outcome() == ReadOutcome.FAILED) {
      entry.skipPutWithoutLease();
    }
    return entry;
  }

  private SharedLoad newLoad(K key, ProtectedEntry entry) {
    return new SharedLoad(
        entry, caller(), ActiveLoad.current(), this::isCacheable, value -> put(key, value));
  }

  private Caller caller() {
    if (caller == null) {
      caller = new Caller(callSite, new Object[0]);
    }
    return caller;
  }

  private Claimant newClaimant() {
    return caller()
        .toClaimant()
        .withInvocation(callSite, List.of())
        .observedBy(traceSupplier.get().newWaitObserver(cache.getName()));
  }

  private boolean isCacheable(@Nullable Object value) {
    if (value != null) {
      return true;
    }
    if (storesNulls == null) {
      List<AbstractValueAdaptingCache> targets =
          new CacheGraph(cache).nodesOfType(AbstractValueAdaptingCache.class).toList();
      storesNulls =
          !targets.isEmpty()
              && targets.stream().allMatch(AbstractValueAdaptingCache::isAllowNullValues);
    }
    return storesNulls;
  }

  /** Stores a loaded value. Its caller gets the value even if that fails. */
  private void put(K key, @Nullable Object value) {
    try {
      putIfCacheable(key, value);
    } catch (DataAccessException e) {
      ExpectedPut.onPutFailed();
      putFailed = true;
    }
  }

  private void putIfCacheable(K key, @Nullable Object value) {
    if (!isCacheable(value)) {
      return;
    }
    try {
      WriteIntent.FILL.run(cache, () -> cache.put(key, value));
    } catch (SerializationException e) {
      ExpectedPut.onPutFailed();
      SerializationWarning.log(requireNonNullElse(value, NullValue.INSTANCE), e);
    }
  }

  @Override
  public <T, E extends Exception> @Nullable T trace(Protector protector, ValueLoader<T, E> loader)
      throws E {
    return traceSupplier.get().traceLoad(protector.name(), loader::load);
  }

  @Override
  public @Nullable ObserveModeStats observeStats() {
    return observeStats;
  }
}
