/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import static java.util.Objects.requireNonNull;

import dev.paddock.PaddockException;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.cache.ReturnKind;
import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver;
import dev.paddock.spring.boot.internal.cache.coordinated.CoordinatedCache;
import dev.paddock.spring.boot.internal.cache.coordinated.CoordinatedCaches;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.cache.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.cache.transaction.WriteTiming;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationInvoker;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * Adds stampede protection to Spring's cache interceptor: when all lookups miss, one caller across
 * all instances runs the method and its puts. Spring still evaluates keys, conditions and {@code
 * unless}, resolves caches, evicts, and calls the error handler.
 */
public final class ProtectingCacheInterceptor extends CacheInterceptor {
  private static final long serialVersionUID = 1;

  private final transient Supplier<ProtectionContext> protection;
  private transient volatile @Nullable CachedCallHooks callHooks;

  public ProtectingCacheInterceptor(
      CacheInterceptor original, BeanFactory beans, Supplier<ProtectionContext> protection) {
    this.protection = protection;
    configure(
        original::getErrorHandler, original::getKeyGenerator, original::getCacheResolver, null);
    setCacheOperationSource(original.getCacheOperationSource());
    setBeanFactory(beans);
  }

  public void setCallHooks(CachedCallHooks hooks) {
    callHooks = hooks;
  }

  ProtectionContext protection() {
    return protection.get();
  }

  @Override
  protected @Nullable Object execute(
      CacheOperationInvoker invoker, Object target, Method method, @Nullable Object[] args) {
    CachedCall call = new CachedCall(this, invoker, target, method, args);
    CachedCallHooks hooks = callHooks;
    return hooks == null
        ? executeAsCurrentCall(call, target, args)
        : hooks.aroundCall(call, () -> executeAsCurrentCall(call, target, args));
  }

  private @Nullable Object executeAsCurrentCall(
      CachedCall call, Object target, @Nullable Object[] args) {
    Runnable leave = Caller.InterceptedCall.CURRENT.setUntilRestored(call);
    try {
      return call.finish(super.execute(call, target, call.method(), args));
    } finally {
      leave.run();
    }
  }

  private static CachedCall currentCall() {
    return (CachedCall) requireNonNull(Caller.InterceptedCall.CURRENT.get());
  }

  @Override
  protected CacheOperationContext getOperationContext(
      CacheOperation operation,
      Method method,
      @Nullable Object[] args,
      Object target,
      Class<?> targetClass) {
    CacheOperationMetadata metadata = getCacheOperationMetadata(operation, method, targetClass);
    // Resolve coordinated caches without their lease-revoking proxies, because this interceptor
    // already revokes leases before it writes.
    Operation context =
        protection().coordinatedCaches().isCoordinating()
            ? CoordinatedCaches.callWithoutProxies(
                () -> new Operation(metadata, args, target, currentCall()))
            : new Operation(metadata, args, target, currentCall());
    for (Cache cache : context.caches()) {
      protection().prepareCache(cache, operation, method, targetClass);
    }
    protection()
        .adoption()
        .renameDetector()
        .recordRenames(operation.getCacheNames(), context.caches());
    context.call.addOperation(context);
    return context;
  }

  @Override
  protected Cache.@Nullable ValueWrapper doGet(Cache cache, Object key) {
    return currentCall().lookUp(cache, key, false, () -> read(cache, key));
  }

  /**
   * Serves a blocking {@code sync} method. On an adopted cache, the cache writer protects the load.
   * The writer cannot do so if a cache decorator splits the call into a get and a put.
   */
  @Override
  @SuppressWarnings("unchecked") // The cache holds the method's results.
  protected <T> @Nullable T doGet(Cache cache, Object key, Callable<T> method) {
    CachedCall call = currentCall();
    ActiveLoad outer = ActiveLoad.current();
    Callable<T> loader = withTracing(method);
    CoordinatedCache coordinated = protection().coordinatedCaches().find(cache);
    if (coordinated != null) {
      return coordinated.isTooDeepToProtect()
          ? super.doGet(cache, key, method)
          : call.getOrLoad(coordinated, key, () -> super.doGet(cache, key, loader));
    }
    if (ActiveLoad.isDeeplyNested() && isBlockingCall() && isProtecting(cache)) {
      // Use a separate get and put, which need fewer stack frames per level of recursion.
      Cache.ValueWrapper hit = doGet(cache, key);
      return hit == null ? callUnchecked(method) : (T) hit.get();
    }
    ReadObserver observer = new ReadObserver(cache, key);
    return observer.<@Nullable T>observe(() ->
        runSyncLookup(
            cache,
            key,
            observer,
            () -> {
              if (observer.isUnprotected()) {
                return loader.call();
              }
              if (ActiveLoad.current() == outer && observer.rejectSyncReply()) {
                return loadAfterError(cache, key, loader);
              }
              if (ActiveLoad.current() != outer) {
                call.reportMiss(null);
              } else if (observer.reply() != null) {
                call.reportMiss(cache);
              } else {
                call.reportMissIfNeverProtected(cache);
              }
              var limited = observer.protectorIfLoadLimited();
              return ActiveLoad.current() == outer && limited != null
                  ? UnsharedEntry.<@Nullable T>callWithPermit(limited, () -> callUnchecked(loader))
                  : loader.call();
            }));
  }

  private static boolean isProtecting(Cache cache) {
    return ProtectionContext.nativeCache(cache) instanceof RedisCacheWriter writer
        && AdoptedWriter.handlesCache(writer, cache.getName())
        && !AdoptedWriter.isUnprotected(writer, cache.getName());
  }

  /**
   * Runs Spring's {@code sync} lookup, with two corrections. If Paddock rejects the load, the
   * caller gets that exception instead of an earlier read failure. If a waiter cannot deserialize
   * the shared value, it runs its own method, whatever the error handler says.
   */
  private <T> @Nullable T runSyncLookup(
      Cache cache, Object key, ReadObserver observer, Callable<T> loader) {
    List<PaddockException> refusal = new ArrayList<>(1);
    List<Exception> failure = new ArrayList<>(1);
    AtomicBoolean ran = new AtomicBoolean();
    try {
      return super.doGet(
          cache,
          key,
          () -> {
            ran.set(true);
            try {
              return loader.call();
            } catch (PaddockException e) {
              refusal.add(e);
              throw e;
            } catch (Exception e) {
              failure.add(e);
              throw e;
            }
          });
    } catch (Cache.ValueRetrievalException e) {
      throw refusal.isEmpty() ? e : new Cache.ValueRetrievalException(key, loader, refusal.get(0));
    } catch (RuntimeException e) {
      if (observer.hasValueFromOtherLoad() && !ran.get()) {
        return callUnchecked(loader);
      }
      if (observer.hasValueFromOtherLoad() && !failure.isEmpty()) {
        // The stale value that was to replace the method's exception is unreadable.
        throw new Cache.ValueRetrievalException(key, loader, failure.getFirst());
      }
      throw e;
    }
  }

  /** Gives a {@code sync} method a tracing span if the cache runs it as a protected load. */
  private static <T> Callable<T> withTracing(Callable<T> method) {
    ActiveLoad outer = ActiveLoad.current();
    CachedCall call = currentCall();
    return () -> {
      ActiveLoad load = ActiveLoad.current();
      return load == null || load == outer
          ? method.call()
          : call.caller().trace().traceLoad(load.protector().name(), method::call);
    };
  }

  /**
   * Runs a protected load after the error handler has swallowed a read or deserialization failure.
   * Otherwise Spring would run the method for every caller, until Redis is back or the value
   * expires.
   */
  private static <T> @Nullable T loadAfterError(Cache cache, Object key, Callable<T> loader)
      throws Exception {
    List<@Nullable T> own = new ArrayList<>(1);
    try {
      return cache.get(
          key,
          () -> {
            own.add(loader.call());
            return own.get(0);
          });
    } catch (Cache.ValueRetrievalException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    } catch (RuntimeException e) {
      // Ignore this second cache error, because the error handler has already seen the first.
      return own.isEmpty() ? loader.call() : own.get(0);
    }
  }

  private static <T> @Nullable T callUnchecked(Callable<T> loader) {
    try {
      return loader.call();
    } catch (Exception e) {
      throw SharedLoad.toUnchecked(e);
    }
  }

  @Override
  protected void doPut(Cache given, Object key, @Nullable Object value) {
    if (!(given instanceof HookedCache(Cache cache, CachedCall call))) {
      CoordinatedCache coordinated = protection().coordinatedCaches().find(given);
      if (coordinated != null && isBlockingCall()) {
        coordinated.sampleAvoidableLoad(key);
      }
      putLoadedValue(given, key, value);
      return;
    }
    dropNestedPutsIfDeferred(cache);
    Runnable update =
        () ->
            revokeAndWrite(
                cache,
                key,
                () -> WriteIntent.UPDATE.run(cache, () -> super.doPut(cache, key, value)));
    CachedCallHooks hooks = callHooks;
    call.runCachePut(hooks == null ? update : () -> hooks.aroundCachePut(call, cache, key, update));
  }

  /** A deferred write's Redis key is not known before the commit, so any key may be written. */
  private static void dropNestedPutsIfDeferred(Cache cache) {
    if (WriteTiming.of(cache).mayDeferWrite()) {
      ActiveLoad.dropDeferrableNestedPuts();
    }
  }

  private static boolean isBlockingCall() {
    return Caller.InterceptedCall.CURRENT.get() instanceof CachedCall call
        && ReturnKind.of(call.method()) == ReturnKind.BLOCKING;
  }

  @Override
  protected void doEvict(Cache cache, Object key, boolean immediate) {
    evictOrClear(cache, key, immediate, () -> super.doEvict(cache, key, immediate));
  }

  @Override
  protected void doClear(Cache cache, boolean immediate) {
    evictOrClear(cache, null, immediate, () -> super.doClear(cache, immediate));
  }

  /** Evicts a key, or all keys if null. {@code immediate} means {@code beforeInvocation}. */
  private void evictOrClear(
      Cache cache, @Nullable Object key, boolean immediate, Runnable eviction) {
    if (immediate) {
      currentCall().evictBeforeInvocation(() -> revokeAndWrite(cache, key, eviction));
    } else {
      dropNestedPutsIfDeferred(cache);
      revokeAndWrite(cache, key, eviction);
    }
  }

  /**
   * Runs a write. For a {@link CoordinatedCache}, it first revokes the leases of loads in progress.
   * Adopted caches and Paddock's own do that themselves.
   */
  private void revokeAndWrite(Cache cache, @Nullable Object key, Runnable write) {
    CoordinatedCache coordinated = protection().coordinatedCaches().find(cache);
    if (coordinated == null) {
      write.run();
    } else {
      coordinated.revokeThenWrite(
          key,
          () -> {
            write.run();
            return true;
          });
    }
  }

  @Override
  protected @Nullable CompletableFuture<?> doRetrieve(Cache cache, Object key) {
    return currentCall().lookUp(cache, key, true, () -> super.doRetrieve(cache, key));
  }

  @Override
  @SuppressWarnings("unchecked")
  protected <T> CompletableFuture<T> doRetrieve(
      Cache cache, Object key, Supplier<CompletableFuture<T>> loader) {
    CachedCall call = currentCall();
    Function<Supplier<CompletableFuture<T>>, CompletableFuture<T>> own =
        method -> super.doRetrieve(cache, key, method);
    if (!(ProtectionContext.nativeCache(cache) instanceof RedisCacheWriter writer
        && AdoptedWriter.isAdopted(writer)
        && writer.supportsAsyncRetrieve())) {
      return own.apply(() -> {
        call.reportMissIfNeverProtected(cache);
        return loader.get();
      });
    }
    if (AdoptedWriter.isUnprotected(writer, cache.getName()) && !AdoptedWriter.hasOutbox(writer)) {
      return call.getOrLoadUnprotected(cache, key, () -> own.apply(loader));
    }
    CompletableFuture<?> lookup = doRetrieve(cache, key);
    if (lookup == null) {
      return loader.get();
    }
    return (CompletableFuture<T>)
        lookup.thenCompose(found ->
            found == null
                ? call.loadForRetrieve(() -> (CompletableFuture<Object>) loader.get())
                : CompletableFuture.completedFuture(
                    found instanceof Cache.ValueWrapper hit ? hit.get() : found));
  }

  Cache.@Nullable ValueWrapper read(Cache cache, Object key) {
    return super.doGet(cache, key);
  }

  void putLoadedValue(Cache cache, Object key, @Nullable Object value) {
    WriteIntent.FILL.run(
        cache,
        () -> {
          // Spring's doPut would not report a failure that the error handler ignores.
          try {
            cache.put(key, value);
          } catch (RuntimeException e) {
            ExpectedPut.onPutFailed();
            getErrorHandler().handleCachePutError(e, cache, key, value);
          }
        });
  }

  void evict(Cache cache, Object key) {
    doEvict(cache, key, false);
  }

  /** The evaluation context of one caching annotation in one call. */
  public final class Operation extends CacheOperationContext {
    private final CachedCall call;
    private final Supplier<Operation> copyFactory;
    private @Nullable Object generatedKey;

    private Operation(
        CacheOperationMetadata metadata, @Nullable Object[] args, Object target, CachedCall call) {
      super(metadata, args, target);
      this.call = call;
      this.copyFactory = () -> new Operation(metadata, args, target, call);
    }

    /** Overridden only to make it public. */
    @Override
    public boolean canPutToCache(@Nullable Object value) {
      return super.canPutToCache(value);
    }

    /** Returns a copy, so that evaluating its key or condition early does not affect Spring. */
    public Operation copy() {
      return copyFactory.get();
    }

    /** Returns false to make Spring skip a read and put that Paddock does itself. */
    @Override
    public boolean isConditionPassing(@Nullable Object result) {
      if (!isCacheable()) {
        return super.isConditionPassing(result);
      }
      return super.isConditionPassing(result) && !call.tryTakeOverOperation(this, result);
    }

    public boolean isCacheable() {
      return getOperation() instanceof CacheableOperation;
    }

    boolean isSync() {
      return getOperation() instanceof CacheableOperation cacheable && cacheable.isSync();
    }

    /**
     * Returns the cache to which this operation's result goes. Spring stores the result of a {@code
     * sync} method without waiting for a commit, so its transaction-aware decorator is skipped. A
     * subclass is not, because it may change keys or values. Neither is the decorator of an
     * asynchronous method, whose value a rollback would not evict.
     */
    Cache cacheForPut(Cache cache) {
      return cache.getClass() == TransactionAwareCacheDecorator.class
              && isSync()
              && ReturnKind.of(getMethod()) == ReturnKind.BLOCKING
          ? ((TransactionAwareCacheDecorator) cache).getTargetCache()
          : cache;
    }

    /** Returns whether this is a {@code CachePut} that may make the method run even on a hit. */
    boolean forcesInvocation() {
      return getOperation() instanceof CachePutOperation put
          && (put.getCondition().contains("#result") || super.isConditionPassing(null));
    }

    boolean putsIntoOwnCache() {
      return getOperation() instanceof CachePutOperation
          && caches().stream()
              .anyMatch(cache -> ProtectionContext.nativeCache(cache) instanceof dev.paddock.Cache);
    }

    boolean shouldStore(@Nullable Object value) {
      return isCacheable() && super.isConditionPassing(value) && super.canPutToCache(value);
    }

    public Collection<? extends Cache> caches() {
      return super.getCaches();
    }

    @Override
    protected Collection<? extends Cache> getCaches() {
      return getOperation() instanceof CachePutOperation
          ? caches().stream().map(cache -> new HookedCache(cache, call)).toList()
          : caches();
    }

    @Override
    protected @Nullable Object generateKey(@Nullable Object result) {
      generatedKey = super.generateKey(result);
      return generatedKey;
    }

    public Object key(@Nullable Object result) {
      Object key = generatedKey;
      if (key == null) {
        key = generateKey(result);
      }
      if (key == null) {
        throw new IllegalArgumentException(
            "Null key returned for cache operation [" + getOperation() + "]");
      }
      return key;
    }
  }
}
