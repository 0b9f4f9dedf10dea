/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElseGet;

import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.ReturnKind;
import dev.paddock.spring.boot.internal.cache.adopt.CacheExpiry;
import dev.paddock.spring.boot.internal.cache.adopt.writer.AdoptedEntry;
import dev.paddock.spring.boot.internal.cache.adopt.writer.CustomWriterEntry;
import dev.paddock.spring.boot.internal.cache.adopt.writer.EarlyRefreshHit;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver;
import dev.paddock.spring.boot.internal.cache.coordinated.CoordinatedCache;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectingCacheInterceptor.Operation;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.cache.load.ClaimableEntry;
import dev.paddock.spring.boot.internal.cache.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.cache.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.cache.manager.OwnCacheEntry;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import dev.paddock.spring.boot.internal.cache.transaction.WriteTiming;
import dev.paddock.spring.boot.internal.context.CallerScope;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheOperationInvoker;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ObjectUtils;

/**
 * One call of an annotated method. It records Spring's lookups, and stands in for the method when
 * Spring invokes it after a miss. A hit that is due for an early refresh is reported to Spring as a
 * miss.
 */
public final class CachedCall implements CacheOperationInvoker, Caller.InterceptedCall {
  private record CacheRead(Operation operation, Cache cache, Object key, ReadObserver observer) {}

  private record PlannedRefresh(CacheRead read, EarlyRefreshHit hit) {}

  private final ProtectingCacheInterceptor interceptor;
  private final CacheOperationInvoker invoker;
  private final Object bean;
  private final Method method;
  private final @Nullable Object[] args;
  private final @Nullable ActiveLoad enclosingLoad = ActiveLoad.current();
  private final List<Operation> operations = new ArrayList<>(1);
  private final List<CacheRead> reads = new ArrayList<>(1);
  private final List<MethodLoad.Target> loadTargets = new ArrayList<>();

  private final ObservedLoad observedLoad = new ObservedLoad();
  private @Nullable Operation currentOperation;
  private @Nullable Caller caller;
  private volatile @Nullable CallerScope scope;
  private boolean hasOwnCache;
  private volatile @Nullable CommitRevocations pendingRevocations;
  private volatile @Nullable PlannedRefresh plannedRefresh;
  private volatile @Nullable RefusedPut refusedPut;
  private volatile boolean takenOverFromSpring;
  private volatile @Nullable Object hookState;
  private volatile @Nullable TooManyLoadsException loadLimitRejection;

  CachedCall(
      ProtectingCacheInterceptor interceptor,
      CacheOperationInvoker invoker,
      Object bean,
      Method method,
      @Nullable Object[] args) {
    this.interceptor = interceptor;
    this.invoker = invoker;
    this.bean = bean;
    this.method = method;
    this.args = args;
  }

  void addOperation(Operation operation) {
    operations.add(operation);
    if (refusedPut == null && operation.putsIntoOwnCache()) {
      refusedPut = RefusedPut.forMethod(method);
    }
  }

  /** Runs the write of a {@code CachePut}. */
  void runCachePut(Runnable put) {
    RefusedPut refused = refusedPut;
    if (refused == null) {
      put.run();
    } else {
      refused.runAndHold(put);
    }
  }

  /** Returns the result that Spring has for the caller, unless a put was refused. */
  @Nullable Object finish(@Nullable Object result) {
    RefusedPut refused = refusedPut;
    return refused == null ? result : refused.throwAfter(result);
  }

  /** Runs an eviction, and records its keys to revoke their leases again after the method. */
  void evictBeforeInvocation(Runnable eviction) {
    CommitRevocations revocations =
        requireNonNullElseGet(pendingRevocations, CommitRevocations::new);
    revocations.collectEvictedKeys(eviction);
    pendingRevocations = revocations;
  }

  /** Runs the method. Each stack frame added here reduces how deeply the method can recurse. */
  private @Nullable Object runMethod() {
    CommitRevocations revocations = pendingRevocations;
    CacheOperationInvoker body =
        revocations == null || revocations.isEmpty()
            ? invoker
            : () -> new EvictingMethod(method, revocations).invoke(invoker);
    Runnable leave = CURRENT.setUntilRestored(null);
    Runnable endRun = RUNNING.setUntilRestored(this);
    try {
      return observedLoad.isEmpty()
          ? body.invoke()
          : observedLoad.runAndCount(body, ReturnKind.of(method));
    } finally {
      endRun.run();
      leave.run();
    }
  }

  public List<Operation> operations() {
    return operations;
  }

  /**
   * Returns whether an invocation is this call. It compares the method name, arguments and target,
   * because nested proxies see different Method objects.
   */
  @SuppressWarnings("ReferenceEquality") // Compares beans by identity.
  public boolean isCallOf(MethodInvocation invocation) {
    return invocation.getMethod().getName().equals(method.getName())
        && Arrays.equals(invocation.getArguments(), args)
        && !operations.isEmpty()
        && invocation.getThis() != null
        && SpringInternals.unwrapProxy(operations.get(0).getTarget())
            == SpringInternals.unwrapProxy(invocation.getThis());
  }

  public @Nullable Object hookState() {
    return hookState;
  }

  public void hookState(Object state) {
    hookState = state;
  }

  public Method method() {
    return method;
  }

  /** Returns the caller. The first call must be on the caller's thread, to capture its state. */
  @Override
  public Caller caller() {
    if (caller == null) {
      caller = new Caller(bean, method, args, interceptor.protection().captureTrace());
    }
    return caller;
  }

  @Override
  public CallerScope scope() {
    return scope == null ? CallerScope.NONE : scope;
  }

  private void captureScope() {
    if (scope == null) {
      caller = caller();
      scope = interceptor.protection().captureScope(method);
      if (ReturnKind.of(method) == ReturnKind.SUSPENDING) {
        scope = scope.withCoroutine(requireNonNull(args[args.length - 1]));
      }
    }
  }

  /** Sets the current operation. Returns true if Paddock, not Spring, does its read and put. */
  boolean tryTakeOverOperation(Operation operation, @Nullable Object result) {
    currentOperation = operation;
    if (operation.isSync() && isProtected()) {
      Cache cache = operation.caches().iterator().next();
      if (ProtectionContext.nativeCache(cache) instanceof dev.paddock.Cache<?, ?> engine) {
        addOwnCacheTarget(cache, engine, operation.key(result));
        return true;
      }
    }
    return takenOverFromSpring;
  }

  private boolean isProtected() {
    for (Operation operation : operations) {
      if (operation.forcesInvocation()) {
        return false;
      }
    }
    return (interceptor.protection().protectsNonSyncMethods()
            || requireNonNull(currentOperation).isSync())
        && ReturnKind.of(method) != ReturnKind.UNSUPPORTED;
  }

  <T> @Nullable T lookUp(Cache cache, Object key, boolean async, Supplier<@Nullable T> lookup) {
    if (!isProtected()) {
      return lookup.get();
    }
    if (plannedRefresh != null) {
      return null;
    }
    Operation operation = requireNonNull(currentOperation);
    if (ProtectionContext.nativeCache(cache) instanceof dev.paddock.Cache<?, ?> engine) {
      addOwnCacheTarget(cache, engine, key);
      // Where possible, report a miss to Spring without reading. Paddock's load will read the key
      // itself. Unlike Spring's lookup, the load can serve and refresh a stale value.
      return async || (operations.size() == 1 && operation.caches().size() == 1)
          ? null
          : lookup.get();
    }
    CoordinatedCache coordinated = interceptor.protection().coordinatedCaches().find(cache);
    if (coordinated != null) {
      if (async || ReturnKind.of(method) != ReturnKind.BLOCKING) {
        return lookup.get();
      }
      @SuppressWarnings("unchecked") // A blocking lookup returns a ValueWrapper.
      T hit = (T) lookUp(coordinated, cache, key);
      return hit;
    }
    ReadObserver observer = new ReadObserver(cache, key);
    CacheRead read = new CacheRead(operation, cache, key, observer);
    reads.add(read);
    T found = observer.<@Nullable T>observe(lookup);
    if (async && observer.reachedWriter()) {
      captureScope();
    }
    return found != null && observer.mayRefreshEarly() && !ActiveLoad.isDeeplyNested()
        ? missIfRefreshDue(read, found, async)
        : found;
  }

  /** Runs the cache's own lookup and load for a {@code sync} method in OFF or OBSERVE mode. */
  <T extends @Nullable Object> T getOrLoadUnprotected(
      Cache cache, Object key, Supplier<T> getOrLoad) {
    ReadObserver observer = new ReadObserver(cache, key);
    reads.add(new CacheRead(requireNonNull(currentOperation), cache, key, observer));
    return observer.observe(getOrLoad);
  }

  @SuppressWarnings("unchecked") // An asynchronous lookup returns a future.
  private <T> @Nullable T missIfRefreshDue(CacheRead read, T lookupResult, boolean async) {
    boolean inTransaction = TransactionSynchronizationManager.isActualTransactionActive();
    return (T)
        (async
            ? ((CompletableFuture<?>) lookupResult)
                .<@Nullable Object>thenApply(
                    hit -> planRefreshIfDue(read, hit, inTransaction) ? null : hit)
            : planRefreshIfDue(read, lookupResult, inTransaction) ? null : lookupResult);
  }

  private boolean planRefreshIfDue(CacheRead read, @Nullable Object hit, boolean inTransaction) {
    if (hit == null) {
      return false;
    }
    Object value = hit instanceof Cache.ValueWrapper wrapper ? wrapper.get() : hit;
    ReadObserver.Reply reply = read.observer.reply();
    if (reply == null || !EarlyRefreshHit.shouldRefreshAfterHit(reply, method, inTransaction)) {
      return false;
    }
    EarlyRefreshHit refreshHit =
        new EarlyRefreshHit(
            reply,
            value,
            () -> CacheExpiry.timeToLiveOf(reply.writerKey(), read.cache, read.key, value));
    plannedRefresh = new PlannedRefresh(read, refreshHit);
    return true;
  }

  private void addAdoptedTargets() {
    PlannedRefresh refresh = plannedRefresh;
    if (refresh == null) {
      reads.forEach(read -> addAdoptedTargets(read, null));
    } else {
      loadTargets.clear();
      addAdoptedTargets(refresh.read, refresh.hit);
    }
  }

  /**
   * Reads a {@link CoordinatedCache}, and on a miss adds it to {@link #loadTargets}. If the read
   * fails, the caller does not wait for another load, because reading that load's value would fail
   * too.
   */
  private Cache.@Nullable ValueWrapper lookUp(
      CoordinatedCache coordinated, Cache cache, Object key) {
    UnprotectedMode mode = coordinated.unprotectedMode();
    ProtectedEntry entry;
    try {
      if (mode != null) {
        // Read the cache directly, so that observe mode sees a failure before the error handler
        // swallows it.
        return observedLoad.<Cache.ValueWrapper>lookUp(mode, () -> cache.get(key));
      }
      Cache.ValueWrapper hit = coordinated.read(key);
      if (hit != null) {
        return hit;
      }
      entry = coordinated.newEntryForMiss(key, false);
    } catch (RuntimeException e) {
      interceptor.getErrorHandler().handleCacheGetError(e, cache, key);
      entry = mode == null ? coordinated.newLoadLimitEntry() : null;
    }
    if (entry != null) {
      loadTargets.add(new MethodLoad.Target(requireNonNull(currentOperation), cache, key, entry));
      reportMiss(null);
    }
    return null;
  }

  /**
   * Serves a {@code sync} method on a {@link CoordinatedCache}. Callers wait outside the cache's
   * own {@code get(key, Callable)}, which may hold a lock.
   */
  @SuppressWarnings("unchecked") // The cache holds the method's results.
  <T> @Nullable T getOrLoad(
      CoordinatedCache coordinated, Object key, Supplier<@Nullable T> cacheGet) {
    UnprotectedMode mode = coordinated.unprotectedMode();
    if (mode != null) {
      return observedLoad.getOrLoad(mode, cacheGet);
    }
    if (coordinated.shouldSkipExtraRead()) {
      return cacheGet.get();
    }
    Cache.ValueWrapper hit;
    try {
      hit = coordinated.read(key);
    } catch (RuntimeException e) {
      // Only Paddock needed that read, so ignore its failure and go on to get(key, Callable).
      return cacheGet.get();
    }
    if (hit != null) {
      // If get(key, Callable) may refresh the value or extend its TTL, call it even on a hit.
      return coordinated.hasSideEffectFreeHits() ? (T) hit.get() : cacheGet.get();
    }
    ProtectedEntry entry = coordinated.newEntryForMiss(key, true);
    if (entry == null) {
      return cacheGet.get();
    }
    reportMiss(null);
    SharedLoad shared = new SharedLoad(entry, caller(), enclosingLoad, value -> true, value -> {});
    try {
      return (T) shared.getOrLoadAndStore(cacheGet::get);
    } catch (ClaimLoop.SharedFailureException passed) {
      throw SharedLoad.unwrapSharedFailure(passed);
    }
  }

  private void addOwnCacheTarget(Cache cache, dev.paddock.Cache<?, ?> engine, Object key) {
    OwnCacheEntry entry = new OwnCacheEntry(cache, engine, key, interceptor.getErrorHandler());
    if (ReturnKind.of(method) != ReturnKind.BLOCKING) {
      entry.captureCallerContext();
      captureScope();
    } else if (entry.loadsOnOtherThread()) {
      captureScope();
      entry.useScope(scope());
    }
    hasOwnCache = true;
    loadTargets.add(new MethodLoad.Target(requireNonNull(currentOperation), cache, key, entry));
  }

  /**
   * Adds an adopted cache to {@link #loadTargets}. If a lookup through a custom writer has failed,
   * the load is not shared with other callers, but still counts against the load limit.
   */
  private void addAdoptedTargets(CacheRead read, @Nullable EarlyRefreshHit refreshHit) {
    ReadObserver.Reply miss = read.observer.reply();
    if (miss == null) {
      var limited = read.observer.protectorIfLoadLimited();
      if (limited != null) {
        loadTargets.add(
            new MethodLoad.Target(
                read.operation, read.cache, read.key, new UnsharedEntry(limited, true)));
      }
      return;
    }
    miss.reportIgnoredErrorIfAny();
    if (!miss.allowsSharedLoad()) {
      ProtectedEntry uncached = new UnsharedEntry(miss.writerKey().cache().protector(), false);
      loadTargets.add(new MethodLoad.Target(read.operation, read.cache, read.key, uncached));
      return;
    }
    Function<byte[], Cache.@Nullable ValueWrapper> decoder =
        bytes ->
            scope()
                .<Cache.@Nullable ValueWrapper>resume(() ->
                    read.observer
                        .copyForDecoding(bytes)
                        .<Cache.@Nullable ValueWrapper>observe(() -> read.cache.get(read.key)));
    WriteTiming putTiming = WriteTiming.of(read.operation.cacheForPut(read.cache));
    if (!miss.writerKey().writer().allowsDirectAccess()) {
      // Protect only blocking methods, because a custom writer may need the caller's thread.
      if (ReturnKind.of(method) == ReturnKind.BLOCKING) {
        addTarget(read, new CustomWriterEntry(miss, putTiming, decoder));
      }
      return;
    }
    AdoptedEntry entry =
        new AdoptedEntry(
            miss,
            read.operation.isSync(),
            putTiming,
            decoder,
            error -> scope().run(() -> reportPutError(read, error)),
            refreshHit);
    if (!read.observer.isOnRedisThread()) {
      entry.allowCallerThreadLoad();
    }
    addTarget(read, entry);
  }

  private void reportPutError(CacheRead read, RuntimeException error) {
    interceptor.getErrorHandler().handleCachePutError(error, read.cache, read.key, null);
  }

  private void addTarget(CacheRead read, ClaimableEntry entry) {
    loadTargets.add(new MethodLoad.Target(read.operation, read.cache, read.key, entry));
  }

  @Override
  public @Nullable Object invoke() {
    reads.forEach(read -> observedLoad.addMissedCache(read.observer.observeStats()));
    if (takenOverFromSpring) {
      TooManyLoadsException refused = loadLimitRejection;
      if (refused != null) {
        // The load limit rejected this call, but the error handler swallowed the exception. Throw
        // it again, so that the method does not run without a permit.
        throw refused;
      }
      return runMethod();
    }
    addAdoptedTargets();
    if (!reads.isEmpty() && !hasOwnCache) {
      reportMiss();
    }
    if (loadTargets.isEmpty()) {
      return runMethod();
    }
    takenOverFromSpring = true;
    // Sort the caches, so that all methods take leases in the same order and cannot deadlock.
    loadTargets.sort(Comparator.comparing(target -> target.cache().getName()));
    Caller asking = caller();
    ReturnKind kind = ReturnKind.of(method);
    if (kind == ReturnKind.BLOCKING) {
      return isTooDeepToProtect() ? callUnprotected() : loadBlocking();
    }
    if (kind == ReturnKind.SUSPENDING) {
      // Spring looks up a suspend function's key with a blocking read, which captures no scope.
      captureScope();
    }
    CallerScope captured = scope();
    AsyncLoadAdapter adapter =
        new AsyncLoadAdapter(
            this::runMethod,
            method,
            hasOwnCache,
            subscriber -> {
              CallerScope subscribed = captured.withSubscriber(subscriber);
              // Decoding another caller's value and reporting a failed put need this scope too.
              scope = subscribed;
              return newMethodLoad(
                  asking.forSubscriber(subscriber),
                  subscriber.getOrDefault(ActiveLoad.class, enclosingLoad),
                  subscribed);
            });
    return kind == ReturnKind.FUTURE
        ? adapter.loadAsFuture()
        : kind == ReturnKind.SUSPENDING
            ? adapter.loadForSuspendFunction()
            : adapter.loadAsPublisher(plannedRefresh != null || hasStaleValue());
  }

  private boolean hasStaleValue() {
    return loadTargets.stream()
        .anyMatch(
            target -> target.entry() instanceof AdoptedEntry entry && entry.staleValue() != null);
  }

  private void reportMiss() {
    CacheRead first = reads.get(0);
    boolean failed =
        reads.stream()
            .anyMatch(read -> read.observer.reachedWriter() && read.observer.reply() == null);
    if (!failed) {
      reportMiss(loadTargets.isEmpty() ? first.cache : null);
    }
  }

  /** Reports a miss, except in OFF or OBSERVE mode. The cache is null if the load is protected. */
  void reportMiss(@Nullable Cache unprotectedCache) {
    if (reads.stream().noneMatch(read -> read.observer.isUnprotected())) {
      interceptor
          .protection()
          .summary()
          .recordMiss(method, operations.get(0).getTarget(), unprotectedCache);
    }
  }

  void reportMissIfNeverProtected(Cache cache) {
    interceptor
        .protection()
        .summary()
        .recordMissIfNeverProtected(method, operations.get(0).getTarget(), cache);
  }

  private boolean isTooDeepToProtect() {
    return ActiveLoad.isDeeplyNested()
        && loadTargets.stream()
            .allMatch(target -> ActiveLoad.skipsProtection(target.entry().protector()));
  }

  private @Nullable Object callUnprotected() {
    for (MethodLoad.Target target : loadTargets) {
      // Normally the protected load reads Paddock's own cache. This call skips it, so read here.
      Cache.ValueWrapper hit =
          target.entry() instanceof OwnCacheEntry
              ? interceptor.read(target.cache(), target.key())
              : null;
      if (hit != null) {
        return wrapIfOptional(hit.get());
      }
    }
    Object result = runMethod();
    newMethodLoad(caller(), enclosingLoad, scope())
        .storeWithoutLease(ObjectUtils.unwrapOptional(result));
    return result;
  }

  @SuppressWarnings("ReferenceEquality") // An equal value is not the same object.
  private @Nullable Object loadBlocking() {
    AtomicReference<@Nullable Object> returned = new AtomicReference<>();
    Object value =
        newMethodLoad(caller(), enclosingLoad, scope())
            .getOrLoad(() -> {
              Object result = runMethod();
              returned.set(result);
              return ObjectUtils.unwrapOptional(result);
            });
    if (returned.get() instanceof Optional<?> own && own.orElse(null) == value) {
      return own;
    }
    return wrapIfOptional(value);
  }

  private @Nullable Object wrapIfOptional(@Nullable Object value) {
    return method.getReturnType() == Optional.class && !(value instanceof Optional)
        ? Optional.ofNullable(value)
        : value;
  }

  /** Runs the load of an asynchronous {@code sync=true} method. Spring converts the result. */
  CompletableFuture<@Nullable Object> loadForRetrieve(
      Supplier<CompletableFuture<@Nullable Object>> loader) {
    takenOverFromSpring = true;
    addAdoptedTargets();
    MethodLoad load = newMethodLoad(caller(), enclosingLoad, scope());
    return AsyncLoadAdapter.withUnwrappedFailure(
        load,
        load.getOrLoadAsync(innermost -> loader.get())
            .whenComplete((value, failure) -> {
              if (failure != null
                  && FutureErrors.unwrap(failure) instanceof TooManyLoadsException refused) {
                loadLimitRejection = refused;
              }
            }));
  }

  private MethodLoad newMethodLoad(
      Caller loadCaller, @Nullable ActiveLoad outerLoad, CallerScope loadScope) {
    return new MethodLoad(interceptor, operations, loadTargets, loadCaller, outerLoad, loadScope);
  }
}
