/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.jdbc.OutboxTransaction;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.ReturnKind;
import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.intercept.CachedCall;
import dev.paddock.spring.boot.internal.cache.intercept.CachedCallHooks;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectingCacheInterceptor.Operation;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.cache.manager.OwnCache;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheOperationInvoker;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.dao.DataAccessException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * Tracks a call of an annotated method for the outbox. If a transaction commits inside the call,
 * Spring evicts after the commit, too late to insert an outbox row. This class therefore evaluates
 * the annotations itself, just before the commit.
 *
 * <p>If several transactions commit inside one call, each records and delivers the evictions.
 * Clears are an exception in a method without {@code CachePut}: from the second commit on, they are
 * delivered when the method ends, or by a relay.
 */
final class OutboxCall {
  private static final ThreadLocal<@Nullable OutboxCall> CURRENT = new ThreadLocal<>();
  private static final ScopedValue<@Nullable OutboxCall> CURRENT_CACHE_PUT_CALL =
      ScopedValue.newInstance();
  private static final Set<Method> WARNED_METHODS =
      Collections.newSetFromMap(Collections.synchronizedMap(new WeakHashMap<>()));
  private static final AtomicBoolean WARNED_OF_FAILURE = new AtomicBoolean();
  private static final int MAX_POSTPONED_CLEARS = 1_000;
  private static final Log log = Logs.of(OutboxCall.class);

  static final CachedCallHooks CALL_HOOKS =
      new CachedCallHooks() {
        @Override
        public @Nullable Object aroundCall(CachedCall call, CacheOperationInvoker execution) {
          return OutboxCall.run(call, execution);
        }

        @Override
        public void aroundCachePut(CachedCall call, Cache cache, Object key, Runnable put) {
          OutboxRows rows = OutboxRows.currentIfWritable();
          int before = rows == null ? 0 : rows.rowCount();
          ScopedValue.where(CURRENT_CACHE_PUT_CALL, (OutboxCall) call.hookState()).run(put);
          if (rows != null && rows.rowCount() == before) {
            // Record the outbox row here, because a transaction-aware cache has deferred the put.
            recordEviction(cache, key);
          }
        }
      };

  final long startNanos = System.nanoTime();
  final Thread thread = Thread.currentThread();
  private final CachedCall call;
  private final @Nullable OutboxCall enclosingCall = CURRENT.get();

  /** Committed clears that wait to be delivered together, at the latest when the call ends. */
  private final List<OutboxTransaction> postponedClears = new ArrayList<>();

  private @Nullable CacheRebuild rebuild;

  private boolean sawCommit;
  private boolean capturingResult;
  private boolean hasResult;
  private @Nullable Object result;
  private boolean keyUnknownAtCommit;

  private OutboxCall(CachedCall call) {
    this.call = call;
  }

  private static @Nullable Object run(CachedCall call, CacheOperationInvoker execution) {
    OutboxRows.awaitDeliveriesIfNoConnectionHeld();
    OutboxCall frame = new OutboxCall(call);
    CURRENT.set(frame);
    call.hookState(frame);
    try {
      Object returned = execution.invoke();
      frame.afterReturning();
      return returned;
    } finally {
      CURRENT.set(frame.enclosingCall);
      if (!CurrentTransaction.isActive()) {
        ExpectedEvictions.clear();
      } else if (frame.evictsOrPuts()) {
        OutboxRows.markCachesChanged();
      }
      OutboxDeliveries.start(frame.postponedClears);
      if (frame.rebuild != null) {
        frame.rebuild.runDeferredClears();
      }
      OutboxRows.awaitDeliveriesIfNoConnectionHeld();
    }
  }

  static boolean isInsideCall() {
    return CURRENT.get() != null;
  }

  static boolean isInsideEvictOrPut() {
    OutboxCall frame = CURRENT.get();
    while (frame != null && !frame.evictsOrPuts()) {
      frame = frame.enclosingCall;
    }
    return frame != null;
  }

  private boolean evictsOrPuts() {
    return !call.operations().stream().allMatch(Operation::isCacheable);
  }

  /** Returns a {@link CacheRebuild} for each of this thread's calls that began with a clear. */
  static List<CacheRebuild> rebuildsOfThisThread() {
    List<CacheRebuild> rebuilds = new ArrayList<>(0);
    for (OutboxCall frame = CURRENT.get(); frame != null; frame = frame.enclosingCall) {
      CacheRebuild cacheRebuild = frame.getOrCreateRebuild();
      if (cacheRebuild != null) {
        rebuilds.add(cacheRebuild);
      }
    }
    return rebuilds;
  }

  private @Nullable CacheRebuild getOrCreateRebuild() {
    if (rebuild == null
        && call.operations().stream().anyMatch(OutboxCall::clearsBeforeInvocation)) {
      rebuild = new CacheRebuild();
    }
    return rebuild;
  }

  private static boolean clearsBeforeInvocation(Operation operation) {
    return operation.getOperation() instanceof CacheEvictOperation evict
        && evict.isCacheWide()
        && evict.isBeforeInvocation();
  }

  /** Delivers postponed clears now, so they cannot remove a {@link CacheRebuild}'s first put. */
  static void beforePut(AdoptedCache cache) {
    for (OutboxCall frame = CURRENT.get(); frame != null; frame = frame.enclosingCall) {
      CacheRebuild cacheRebuild = frame.getOrCreateRebuild();
      if (cacheRebuild != null && !cacheRebuild.hasPutsIn(cache)) {
        frame.deliverPostponedClears();
      }
    }
  }

  /** Returns the call whose result this thread is putting, even if that call has returned. */
  static @Nullable OutboxCall callOfCurrentPut() {
    OutboxCall putCall = CURRENT_CACHE_PUT_CALL.isBound() ? CURRENT_CACHE_PUT_CALL.get() : null;
    return putCall != null ? putCall : CURRENT.get();
  }

  private void afterReturning() {
    OutboxRows rows = isBlocking() ? null : OutboxRows.currentIfWritable();
    if (rows != null) {
      // Record an async method's evictions now, as Spring may run them later on another thread.
      recordOperations(rows, false);
    }
    if (keyUnknownAtCommit && WARNED_METHODS.add(call.method())) {
      log.warn(
          "The outbox does not cover "
              + ClassUtils.getQualifiedMethodName(call.method())
              + ", because a transaction commits before its cache key is known. Make the method @Transactional, or use a key without #result.");
    }
    if (!sawCommit
        && changesOutboxCoveredCache()
        && OutboxRows.currentIfWritable() == null
        && WARNED_METHODS.add(call.method())) {
      log.warn(
          "The outbox has no row for a call of "
              + ClassUtils.getQualifiedMethodName(call.method())
              + ", so its cache changes do not survive a crash. It ran outside a read-write transaction, and none of a transaction manager bean committed inside it.");
    }
  }

  private boolean changesOutboxCoveredCache() {
    for (Operation operation : call.operations()) {
      if (!operation.isCacheable()
          && !WARNED_METHODS.contains(call.method())
          && operation.caches().stream().anyMatch(OutboxCall::isCoveredByOutbox)) {
        return true;
      }
    }
    return false;
  }

  private boolean isBlocking() {
    return ReturnKind.of(call.method()) == ReturnKind.BLOCKING;
  }

  /** Runs inside the transaction interceptor, to capture the result before the commit. */
  static @Nullable Object captureResult(MethodInvocation invocation) throws Throwable {
    OutboxCall frame = CURRENT.get();
    if (frame == null || frame.capturingResult || !frame.call.isCallOf(invocation)) {
      return invocation.proceed();
    }
    frame.capturingResult = true;
    try {
      frame.result = invocation.proceed();
      frame.hasResult = frame.isBlocking();
      return frame.result;
    } finally {
      frame.capturingResult = false;
    }
  }

  static void recordRunningCalls(OutboxRows rows) {
    for (OutboxCall frame = CURRENT.get(); frame != null; frame = frame.enclosingCall) {
      // From the second commit on, postpone clears, so that not every commit has to scan Redis.
      frame.recordOperations(rows, frame.sawCommit && !frame.hasCachePut());
      frame.sawCommit = true;
    }
  }

  private boolean hasCachePut() {
    return call.operations().stream()
        .anyMatch(operation -> operation.getOperation() instanceof CachePutOperation);
  }

  private void postponeClear(OutboxTransaction committedRows) {
    postponedClears.add(committedRows);
    if (postponedClears.size() >= MAX_POSTPONED_CLEARS) {
      deliverPostponedClears();
    }
  }

  private void deliverPostponedClears() {
    OutboxDeliveries.start(postponedClears);
    postponedClears.clear();
  }

  private void recordOperations(OutboxRows rows, boolean postponeClears) {
    keyUnknownAtCommit = false;
    for (Operation operation : call.operations()) {
      if (operation.getOperation() instanceof CacheEvictOperation evict) {
        Operation eviction = evict.isBeforeInvocation() ? operation : operation.copy();
        Runnable recording = () -> recordOperation(eviction, result, evict.isCacheWide());
        rows.recordingBeforeInvocationEviction = evict.isBeforeInvocation();
        rows.clearingRebuild =
            postponeClears && clearsBeforeInvocation(operation) ? getOrCreateRebuild() : null;
        try {
          if (postponeClears && evict.isCacheWide()) {
            rows.recordWithPostponedDelivery(recording, this::postponeClear);
          } else {
            recording.run();
          }
        } finally {
          rows.recordingBeforeInvocationEviction = false;
          rows.clearingRebuild = null;
        }
      } else if (!operation.isCacheable()) {
        recordOperation(operation.copy(), ObjectUtils.unwrapOptional(result), false);
      }
    }
  }

  private void recordOperation(Operation operation, @Nullable Object value, boolean allEntries) {
    if (!conditionsMayPass(operation, value)) {
      return;
    }
    Object key = allEntries ? null : keyOf(operation, value);
    if (key == null && !allEntries) {
      keyUnknownAtCommit = true;
    } else {
      operation.caches().forEach(cache -> recordEviction(cache, key));
    }
  }

  private boolean conditionsMayPass(Operation operation, @Nullable Object value) {
    try {
      return (!canEvaluate(operation.getOperation().getCondition())
              || operation.isConditionPassing(value))
          && (!hasResult || operation.canPutToCache(value));
    } catch (RuntimeException e) {
      // Assume that the operation applies. If the expression fails again later, Spring reports it.
      return true;
    }
  }

  private @Nullable Object keyOf(Operation operation, @Nullable Object value) {
    try {
      return canEvaluate(operation.getOperation().getKey()) ? operation.key(value) : null;
    } catch (RuntimeException e) {
      // Treat the key as unknown. If the expression still fails later, Spring reports it.
      return null;
    }
  }

  private boolean canEvaluate(String expression) {
    return hasResult || !expression.contains("#result");
  }

  /** Records an eviction or clear via the Spring cache, whose decorators may change the key. */
  static void recordEviction(Cache cache, @Nullable Object key) {
    if (isCoveredByOutbox(cache)) {
      try {
        WriteIntent.OUTBOX_ONLY.run(
            key == null ? cache::invalidate : () -> cache.evictIfPresent(key));
      } catch (RuntimeException e) {
        // Do not rethrow. Spring's own eviction reports a bad key to the error handler, and a
        // failed insert already prevents the commit.
        if (!(e instanceof DataAccessException) && !WARNED_OF_FAILURE.getAndSet(true)) {
          log.warn(
              "The outbox does not cover a write to cache "
                  + Logs.escape(cache.getName())
                  + ", which rejected the eviction or its key with "
                  + e.getClass().getName());
        }
      }
    }
  }

  private static boolean isCoveredByOutbox(Cache cache) {
    Object backend = ProtectionContext.nativeCache(cache);
    return backend instanceof dev.paddock.Cache
        || AdoptedWriter.isAdopted(backend)
        || new CacheGraph(cache)
            .nodesOfType(Object.class)
            .anyMatch(node -> node instanceof OwnCache || AdoptedWriter.isAdopted(node));
  }
}
