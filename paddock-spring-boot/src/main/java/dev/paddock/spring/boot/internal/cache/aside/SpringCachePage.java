/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import static java.util.Objects.requireNonNullElse;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.ObserveModeStats;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.aside.AsideKey;
import dev.paddock.internal.cache.aside.BulkGet;
import dev.paddock.internal.cache.aside.KeyRead;
import dev.paddock.internal.cache.aside.PageOutage;
import dev.paddock.internal.cache.aside.SerializationWarning;
import dev.paddock.spi.StoreKey;
import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import dev.paddock.spring.boot.internal.cache.adopt.CacheExpiry;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.cache.adopt.writer.AdoptedEntry;
import dev.paddock.spring.boot.internal.cache.adopt.writer.BulkWriterRead;
import dev.paddock.spring.boot.internal.cache.adopt.writer.CustomWriterEntry;
import dev.paddock.spring.boot.internal.cache.adopt.writer.EarlyRefreshHit;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver.ReadOutcome;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver.Reply;
import dev.paddock.spring.boot.internal.cache.load.CallTrace;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.cache.load.ClaimableEntry;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.cache.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.cache.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.cache.transaction.WriteTiming;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.support.AbstractValueAdaptingCache;
import org.springframework.cache.support.NullValue;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.serializer.SerializationException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Reads the keys of one call through a Spring cache. A miss gets the same entry as the miss of a
 * {@code Cacheable} method, and its value goes through the cache's own {@code put}.
 *
 * <p>A protected cache loads its keys if Redis is down. Any other error goes to the application's
 * handler, as that of a {@code Cacheable} method does.
 */
final class SpringCachePage<K> implements BulkGet.Page<K, Object> {
  private final Cache cache;
  private final Class<?> callSite;
  private final Supplier<CallTrace> traceSupplier;
  private final Supplier<CacheErrorHandler> errorHandler;
  private final PageOutage outage = new PageOutage();
  private @Nullable Caller caller;
  private @Nullable ObserveModeStats observeStats;
  private @Nullable Boolean storesNulls;

  SpringCachePage(
      Cache cache,
      Class<?> callSite,
      Supplier<CallTrace> traceSupplier,
      Supplier<CacheErrorHandler> errorHandler) {
    this.cache = cache;
    this.callSite = callSite;
    this.traceSupplier = traceSupplier;
    this.errorHandler = errorHandler;
  }

  @Override
  public List<KeyRead<Object>> read(List<K> keys) {
    // Describe the caller anew, because each chunk may wait, and may leave puts for a commit.
    caller = null;
    RedisCacheFormat format =
        keys.size() == 1 || outage.skipsReads() ? null : RedisCacheFormat.of(cache);
    List<@Nullable Reply> replies = format == null ? null : readTogether(keys, format);
    List<KeyRead<Object>> reads = new ArrayList<>(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      Reply reply = replies == null ? null : replies.get(i);
      if (format == null || reply == null) {
        reads.add(readAlone(keys.get(i)));
      } else {
        K key = keys.get(i);
        reads.add(afterRead(key, reply, decode(key, reply, format), format::decodeValue));
      }
    }
    return reads;
  }

  private @Nullable ValueWrapper decode(K key, Reply reply, RedisCacheFormat format) {
    try {
      return reply.value() == null ? null : format.decodeValue(reply.value());
    } catch (RuntimeException e) {
      errorHandler.get().handleCacheGetError(e, cache, key);
      return null;
    }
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
    outage.onReadFailed();
  }

  private KeyRead<Object> readAlone(K key) {
    if (outage.bypassesCache()) {
      return new KeyRead.Unprotected<>(_ -> {});
    }
    ReadObserver observer = new ReadObserver(cache, key);
    observer.ignoreErrors(outage.skipsReads());
    ValueWrapper hit = null;
    try {
      hit = observer.<@Nullable ValueWrapper>observe(() -> cache.get(key));
    } catch (DataAccessException e) {
      if (RedisError.of(e) == RedisError.WRONG_TYPE) {
        handleWrongType(key, observer.reply(), e);
      } else if (outage.skipsReads() || !observer.reachedWriter()) {
        errorHandler.get().handleCacheGetError(e, cache, key);
        bypassCacheIfOutage(e);
      } else {
        onReadFailed(e);
        return readAlone(key);
      }
    } catch (RuntimeException e) {
      errorHandler.get().handleCacheGetError(e, cache, key);
    }
    Reply reply = observer.reply();
    if (reply == null) {
      observeStats = observer.observeStats();
      return hit == null
          ? new KeyRead.Unprotected<>(value -> putUnprotected(key, value))
          : new KeyRead.Hit<>(hit.get());
    }
    Function<byte[], @Nullable ValueWrapper> decoder =
        bytes ->
            observer.copyForDecoding(bytes).<@Nullable ValueWrapper>observe(() -> cache.get(key));
    return afterRead(key, reply, hit, decoder);
  }

  /** Names the key if the handler passes the error on, because Redis's message does not. */
  private void handleWrongType(K key, @Nullable Reply reply, DataAccessException error) {
    try {
      errorHandler.get().handleCacheGetError(error, cache, key);
    } catch (DataAccessException e) {
      throw AsideKey.wrongTypeException(
          reply == null ? "of a value in " + cache.getName() : StoreKey.of(reply.writerKey().key()),
          e);
    }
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
      return newLoad(key, entry).toKeyRead(() -> entry.newClaimLoop(claimant, parent));
    }
    ClaimableEntry entry =
        reply.writerKey().writer().allowsDirectAccess()
            ? newAdoptedEntry(key, reply, hit, decoder)
            : new CustomWriterEntry(reply, WriteTiming.of(cache), decoder);
    return newLoad(key, entry).toKeyRead(() -> entry.newClaimLoop(claimant, parent));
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
      outage.onWriteFailed();
    } catch (RuntimeException e) {
      ExpectedPut.onPutFailed();
      errorHandler.get().handleCachePutError(e, cache, key, value);
    }
  }

  private void putUnprotected(K key, @Nullable Object value) {
    if (outage.bypassesCache()) {
      return;
    }
    try {
      putIfCacheable(key, value);
    } catch (RuntimeException e) {
      errorHandler.get().handleCachePutError(e, cache, key, value);
      bypassCacheIfOutage(e);
    }
  }

  private void bypassCacheIfOutage(RuntimeException ignoredByHandler) {
    if (Outages.isOutage(ignoredByHandler)) {
      outage.onUnprotectedCacheFailed();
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

  @Override
  public PageOutage outage() {
    return outage;
  }
}
