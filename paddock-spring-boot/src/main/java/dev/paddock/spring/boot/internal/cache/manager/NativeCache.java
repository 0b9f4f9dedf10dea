/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.BulkContext;
import dev.paddock.BulkLoader;
import dev.paddock.BulkResult;
import dev.paddock.Cache;
import dev.paddock.CacheConfiguration;
import dev.paddock.CallOptions;
import dev.paddock.KeyLoader;
import dev.paddock.LoadContext;
import dev.paddock.Loader;
import dev.paddock.Lookup;
import dev.paddock.internal.cache.PutCommitter;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.loader.UnsharedLoader;
import dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The cache that {@link OwnCache#getNativeCache} returns. It applies the rules of an adopted cache
 * to a read-write transaction: a blocking read shares no load, a rollback removes what was stored,
 * and the commit removes old rows, as {@link NativeWrites} describes. Anywhere else, it only
 * forwards to the engine, except that it refuses a put of a value that can't be stored.
 */
public final class NativeCache implements Cache<Object, Object>, Protector.Provider {
  private final Cache<Object, Object> engine;
  private final PutCommitter<Object> putCommitter;
  private final UnaryOperator<Object> keyPrefixer;
  private final MultiTypeCodec codec;
  private final boolean transactionAware;

  NativeCache(OwnCacheState state) {
    this.engine = state.cache();
    this.putCommitter = state.putCommitter();
    this.keyPrefixer = state.keyPrefixer();
    this.codec = state.codec();
    this.transactionAware = state.transactionAware();
  }

  public Cache<Object, Object> engine() {
    return engine;
  }

  @Override
  public @Nullable Object get(Object key) {
    Loader<Object, Object> loader = configuration().loader();
    return loader == null ? engine.get(key) : get(key, loader);
  }

  /** Overrides the default method so that a near cache hit allocates no loader. */
  @Override
  public @Nullable Object get(Object key, KeyLoader<? super Object, ?> loader) {
    return isInReadWriteTransaction() ? get(key, Loader.of(loader)) : engine.get(key, loader);
  }

  @Override
  public @Nullable Object get(
      Object key, Loader<Object, Object> loader, CallOptions<Object, Object> options) {
    boolean unshared = isInReadWriteTransaction() && !(loader instanceof AsyncLoader);
    return engine.get(key, unshared ? new TransactionLoader(loader) : loader, options);
  }

  @Override
  public Map<Object, Object> getAll(Collection<?> keys) {
    BulkLoader<Object, Object> loader = configuration().bulkLoader();
    return loader == null ? engine.getAll(keys) : getAll(keys, loader);
  }

  @Override
  public Map<Object, Object> getAll(
      Collection<?> keys, BulkLoader<Object, Object> loader, CallOptions<Object, Object> options) {
    return engine.getAll(keys, forTransaction(loader), options);
  }

  @Override
  public BulkResult<Object, Object> tryGetAll(
      Collection<?> keys, BulkLoader<Object, Object> loader, CallOptions<Object, Object> options) {
    return engine.tryGetAll(keys, forTransaction(loader), options);
  }

  private BulkLoader<Object, Object> forTransaction(BulkLoader<Object, Object> loader) {
    return isInReadWriteTransaction() && !(loader instanceof AsyncBulkLoader)
        ? new TransactionBulkLoader(loader)
        : loader;
  }

  @Override
  public void put(Object key, @Nullable Object value, CallOptions<Object, Object> options) {
    invalidateOnRollback(List.of(key));
    engine.put(key, storable(value, () -> invalidate(key)), options);
    record(writes -> writes.onPut(keyPrefixer.apply(key), /* blocking= */ true));
  }

  @Override
  public CompletableFuture<@Nullable Void> putAsync(
      Object key, @Nullable Object value, CallOptions<Object, Object> options) {
    invalidateOnRollback(List.of(key));
    Runnable removeEarlierValue =
        () -> {
          var _ = invalidateAsync(key);
        };
    var stored = engine.putAsync(key, storable(value, removeEarlierValue), options);
    record(writes -> writes.onPut(keyPrefixer.apply(key), /* blocking= */ false));
    return stored;
  }

  @Override
  public void invalidate(Object key) {
    record(writes -> writes.onInvalidate(keyPrefixer.apply(key)));
    engine.invalidate(key);
  }

  @Override
  public CompletableFuture<@Nullable Void> invalidateAsync(Object key) {
    record(writes -> writes.onInvalidate(keyPrefixer.apply(key)));
    return engine.invalidateAsync(key);
  }

  @Override
  public void invalidateAll(Collection<?> keys) {
    record(writes -> keys.stream().map(keyPrefixer).forEach(writes::onInvalidate));
    engine.invalidateAll(keys);
  }

  @Override
  public CompletableFuture<@Nullable Void> invalidateAllAsync(Collection<?> keys) {
    record(writes -> keys.stream().map(keyPrefixer).forEach(writes::onInvalidate));
    return engine.invalidateAllAsync(keys);
  }

  @Override
  public void expire(Object key) {
    record(writes -> writes.onExpire(keyPrefixer.apply(key)));
    engine.expire(key);
  }

  @Override
  public CompletableFuture<@Nullable Void> expireAsync(Object key) {
    record(writes -> writes.onExpire(keyPrefixer.apply(key)));
    return engine.expireAsync(key);
  }

  @Override
  public void invalidateTag(String tag) {
    record(writes -> writes.onInvalidateTag(tag));
    engine.invalidateTag(tag);
  }

  @Override
  public CompletableFuture<@Nullable Void> invalidateTagAsync(String tag) {
    record(writes -> writes.onInvalidateTag(tag));
    return engine.invalidateTagAsync(tag);
  }

  @Override
  public void clear() {
    record(NativeWrites::onClear);
    engine.clear();
  }

  @Override
  public CompletableFuture<@Nullable Void> clearAsync() {
    record(NativeWrites::onClear);
    return engine.clearAsync();
  }

  private boolean isInReadWriteTransaction() {
    return transactionAware && CurrentTransaction.isReadWrite();
  }

  /** Returns what to pass to the engine, whose codec would turn an unstorable value into a miss. */
  private @Nullable Object storable(@Nullable Object value, Runnable removeEarlierValue) {
    return value == null
        ? null
        : requireNonNullElse(codec.snapshotForPut(value, removeEarlierValue), value);
  }

  private void record(Consumer<NativeWrites> write) {
    if (isInReadWriteTransaction()) {
      write.accept(
          CacheTransaction.getOrRegister()
              .commitActionOf(this, () -> new NativeWrites(engine, putCommitter)));
    }
  }

  /** Does nothing if a loader calls it on another thread, which sees only committed rows. */
  private void invalidateOnRollback(Collection<?> keys) {
    if (isInReadWriteTransaction()) {
      List<Object> bound = keys.stream().map(keyPrefixer).toList();
      CacheTransaction.onRollback(List.of(engine, bound), () -> engine.invalidateAllAsync(bound));
    }
  }

  @Override
  public String name() {
    return engine.name();
  }

  @Override
  public CacheConfiguration<Object, Object> configuration() {
    return engine.configuration();
  }

  @Override
  public CallOptions<Object, Object> options() {
    return engine.options();
  }

  @Override
  public CompletableFuture<@Nullable Object> getAsync(Object key) {
    return engine.getAsync(key);
  }

  @Override
  public CompletableFuture<@Nullable Object> getAsync(
      Object key, Loader<Object, Object> loader, CallOptions<Object, Object> options) {
    return engine.getAsync(key, loader, options);
  }

  @Override
  public CompletableFuture<Map<Object, Object>> getAllAsync(Collection<?> keys) {
    return engine.getAllAsync(keys);
  }

  @Override
  public CompletableFuture<Map<Object, Object>> getAllAsync(
      Collection<?> keys, BulkLoader<Object, Object> loader, CallOptions<Object, Object> options) {
    return engine.getAllAsync(keys, loader, options);
  }

  @Override
  public CompletableFuture<BulkResult<Object, Object>> tryGetAllAsync(
      Collection<?> keys, BulkLoader<Object, Object> loader, CallOptions<Object, Object> options) {
    return engine.tryGetAllAsync(keys, loader, options);
  }

  @Override
  public @Nullable Object getIfPresent(Object key) {
    return engine.getIfPresent(key);
  }

  @Override
  public CompletableFuture<@Nullable Object> getIfPresentAsync(Object key) {
    return engine.getIfPresentAsync(key);
  }

  @Override
  public Lookup<Object> lookup(Object key) {
    return engine.lookup(key);
  }

  @Override
  public CompletableFuture<Lookup<Object>> lookupAsync(Object key) {
    return engine.lookupAsync(key);
  }

  @Override
  public CompletableFuture<@Nullable Object> refresh(Object key) {
    return engine.refresh(key);
  }

  @Override
  public CompletableFuture<@Nullable Object> refresh(Object key, Loader<Object, Object> loader) {
    return engine.refresh(key, loader);
  }

  @Override
  public CompletableFuture<@Nullable Object> refresh(
      Object key, Loader<Object, Object> loader, CallOptions<Object, Object> options) {
    return engine.refresh(key, loader, options);
  }

  @Override
  public int queuedInvalidations() {
    return engine.queuedInvalidations();
  }

  @Override
  public boolean isEnabled() {
    return engine.isEnabled();
  }

  @Override
  public void setEnabled(boolean enabled) {
    engine.setEnabled(enabled);
  }

  @Override
  public Protector protector() {
    return Protector.of(engine);
  }

  @Override
  public String toString() {
    return engine.toString();
  }

  private final class TransactionLoader implements Loader<Object, Object>, UnsharedLoader {
    private final Loader<Object, Object> loader;

    TransactionLoader(Loader<Object, Object> loader) {
      this.loader = requireNonNull(loader, "loader");
    }

    @Override
    public @Nullable Object load(Object key, LoadContext<Object, Object> context) throws Exception {
      invalidateOnRollback(List.of(key));
      return loader.load(key, context);
    }
  }

  private final class TransactionBulkLoader implements BulkLoader<Object, Object>, UnsharedLoader {
    private final BulkLoader<Object, Object> loader;

    TransactionBulkLoader(BulkLoader<Object, Object> loader) {
      this.loader = requireNonNull(loader, "loader");
    }

    @Override
    public Map<?, ?> load(Set<Object> keys, BulkContext<Object, Object> context) throws Exception {
      invalidateOnRollback(keys);
      return loader.load(keys, context);
    }
  }
}
