/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.manager;

import dev.paddock.CacheConfiguration;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.spring.boot.internal.load.Outcome;
import dev.paddock.spring.boot.internal.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.load.UnstoredResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.interceptor.CacheErrorHandler;

/** A key of one of Paddock's own caches, possibly behind a decorator. */
public final class NativeEntry implements ProtectedEntry {
  private final Cache cache;
  private final dev.paddock.Cache<?, ?> engine;
  private final Object key;
  private final Object id;
  private final CacheErrorHandler errors;
  private Function<
          Supplier<CompletableFuture<@Nullable Object>>, CompletableFuture<@Nullable Object>>
      retriever;

  public NativeEntry(
      Cache cache, dev.paddock.Cache<?, ?> engine, Object key, CacheErrorHandler errors) {
    this.cache = cache;
    this.engine = engine;
    this.key = key;
    this.id = List.of(engine, cache instanceof SpringCache own ? own.bind(key) : key);
    this.errors = errors;
    this.retriever = loader -> cache.retrieve(key, loader);
  }

  /** Captures this thread's key prefix and transaction, for a load that starts later. */
  public void prepareAsync() {
    if (cache instanceof SpringCache own) {
      retriever = own.retriever(key);
    }
  }

  /** Whether the cache is configured to run blocking methods on other threads. */
  public boolean loadsElsewhere() {
    return loadsElsewhere(configuration());
  }

  static boolean loadsElsewhere(CacheConfiguration<?, ?> configuration) {
    return !configuration.refreshOnCaller()
        || configuration.softLoadTimeout() != null
        || configuration.hardLoadTimeout() != null;
  }

  @Override
  public Object id() {
    return id;
  }

  @Override
  public dev.paddock.Cache<?, ?> engine() {
    return engine;
  }

  @Override
  public @Nullable Object get(Supplier<@Nullable Object> loader, Claimant claimant) {
    try {
      return cache.get(key, new Loaders.SpringBlocking(loader, claimant));
    } catch (ValueRetrievalException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    } catch (UnstoredResult | Outcome.Failure | PaddockInterruptedException e) {
      throw e;
    } catch (RuntimeException e) {
      errors.handleCacheGetError(e, cache, key);
      throw new UnstoredResult(Outcome.UNAVAILABLE);
    }
  }

  @Override
  public CompletableFuture<@Nullable Object> retrieve(
      Supplier<CompletableFuture<@Nullable Object>> loader, Claimant claimant) {
    return retriever.apply(new Loaders.SpringAsync(loader, claimant));
  }

  /** The cache stores what the loader returns. */
  @Override
  public void store(Runnable put) {}

  @Override
  public byte @Nullable [] snapshot(Object value) {
    return cache instanceof SpringCache own ? own.snapshot(value) : null;
  }

  @Override
  public @Nullable Object restore(byte[] snapshot) {
    return ((SpringCache) cache).restore(snapshot);
  }
}
