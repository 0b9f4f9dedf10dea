/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.miss;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.Cache;
import dev.paddock.LoadLimit;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.loader.LoadDepth;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One caller's load, from its start until it has stored a value, stored nothing or failed. Each
 * load links to the load that encloses it, so that nested reads and writes of the same key can be
 * detected.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
public final class ActiveLoad {
  /**
   * How long a finished load keeps other callers waiting for its transaction's commit. The limit
   * prevents a deadlock between transactions that wait for each other's keys.
   */
  private static final Duration MAX_COMMIT_WAIT = Duration.ofSeconds(2);

  /**
   * The nesting depth from which loads run unprotected, to avoid a stack overflow. A protected load
   * takes three to four times as much stack as a call in plain Spring.
   */
  private static final int MAX_PROTECTED_DEPTH = 24;

  private static final ThreadLocal<@Nullable ActiveLoad> CURRENT = new ThreadLocal<>();

  public interface Method<T extends @Nullable Object, E extends Throwable> {
    @Nullable T run() throws E;
  }

  enum Kind {
    MISS,
    /** A miss in a transaction that has evicted the key. */
    MISS_AFTER_EVICT,
    REFRESH,
    PERMIT_ONLY,
    /** The engine runs the load itself, so there is no grant. */
    RUN_BY_ENGINE
  }

  private record NestedPut(Runnable put, boolean deferrable, BooleanSupplier rolledBack) {}

  private final AppKey<?> key;
  private final @Nullable Grant grant;
  private final Kind kind;
  private final Executor permitScope;
  private final @Nullable UncommittedLoad uncommittedLoad;
  private final boolean callerBlocks;

  /** The enclosing load, or the previous load of the same bulk read. Set before the method runs. */
  private @Nullable ActiveLoad parent;

  private boolean sharesMethodWithParent;
  private volatile boolean oneOfSeveral;
  private volatile boolean callerHoldsOtherKeys;
  private volatile boolean methodRunning = true;
  private volatile boolean methodReturned;
  private volatile boolean deferredUntilCommit;
  private volatile boolean changedItsKey;

  /** Whether {@link #abandonRefreshOnWait} has given up this load, so it must store nothing. */
  private volatile boolean abandoned;

  private volatile @Nullable CompletableFuture<Fill> fillResult;

  private volatile @Nullable NestedPut nestedPut;

  ActiveLoad(
      AppKey<?> key,
      @Nullable ActiveLoad parent,
      @Nullable Grant grant,
      Kind kind,
      Executor permitScope,
      @Nullable UncommittedLoad uncommittedLoad,
      boolean callerBlocks) {
    this.uncommittedLoad = uncommittedLoad;
    this.callerBlocks = callerBlocks;
    this.key = key;
    this.parent = parent;
    this.grant = grant;
    this.kind = kind;
    this.permitScope = grant == null ? permitScope : grant.permitScope();
  }

  /** Describes a load that the engine runs itself, on this thread. */
  public static ActiveLoad forEngineLoad(
      Protector.Provider cache, Object id, @Nullable ActiveLoad parent) {
    return new ActiveLoad(
        new UnsharedKey<>(cache, id),
        parent,
        null,
        Kind.RUN_BY_ENGINE,
        LoadLimit.currentScope(),
        null,
        /* callerBlocks= */ false);
  }

  /** Returns the innermost load whose method this thread is running. */
  public static @Nullable ActiveLoad current() {
    return CURRENT.get();
  }

  public static boolean isDeeplyNested() {
    return LoadDepth.get() >= MAX_PROTECTED_DEPTH;
  }

  /**
   * Returns whether a deeply nested miss should just run its method and put the result, to avoid a
   * stack overflow. A call that still needs a permit stays protected. Protecting that one call uses
   * little stack, because its nested calls share its permit and can skip protection.
   */
  public static boolean skipsProtection(Protector protector) {
    return isDeeplyNested() && !protector.needsPermit();
  }

  public static boolean skipsProtection(Cache<?, ?> cache) {
    return isDeeplyNested() && skipsProtection(Protector.of(cache));
  }

  /**
   * Returns the outermost enclosing load of a key, or null. If there is one, the caller must not
   * ask for the key's lease, because it would wait for itself.
   */
  public static @Nullable ActiveLoad findEnclosingLoad(Object id, @Nullable ActiveLoad innermost) {
    ActiveLoad found = null;
    for (ActiveLoad load = innermost; load != null; load = load.parent) {
      found = load.methodRunning && load.key.id().equals(id) ? load : found;
    }
    return found;
  }

  /**
   * Returns whether this thread runs a refresh or confirming load of the key. If so, nested reads
   * of the key must miss.
   */
  public static boolean isReloadingKey(Supplier<Object> id) {
    ActiveLoad load = CURRENT.get() == null ? null : findEnclosingLoad(id.get(), CURRENT.get());
    return load != null
        && (load.kind == Kind.REFRESH || (load.grant != null && load.grant.isConfirmingLoad()));
  }

  /** Records that the caller holds the leases of other keys, or may get them during this load. */
  void markCallerHoldsOtherKeys() {
    callerHoldsOtherKeys = true;
  }

  /**
   * Returns whether an enclosing bulk read may hold several keys. A nested call must not wait then,
   * because the load that it would wait for may need one of those keys.
   */
  static boolean isInsideBulkRead(@Nullable ActiveLoad innermost) {
    for (ActiveLoad load = innermost; load != null; load = load.parent) {
      if (load.methodRunning && load.callerHoldsOtherKeys) {
        return true;
      }
    }
    return false;
  }

  /**
   * Abandons an enclosing early refresh if a nested call's {@link Claim} has to wait. The
   * refreshing caller already has a value, and must not queue for a permit. Neither the refresh nor
   * the loads between it and the nested call store their results.
   */
  static Claim abandonRefreshOnWait(Claim claim, @Nullable ActiveLoad innermost) {
    List<ActiveLoad> chain = new ArrayList<>(0);
    for (ActiveLoad load = innermost; load != null && load.methodRunning; load = load.parent) {
      chain.add(load);
      if (load.kind == Kind.REFRESH && !load.sharesMethodWithParent) {
        claim.whenWaitStarts().thenRun(() -> abandon(chain, claim));
        break;
      }
    }
    return claim;
  }

  private static void abandon(List<ActiveLoad> loads, Claim claim) {
    if (!claim.answer().isDone()) {
      loads.forEach(load -> load.abandoned = true);
      claim
          .answer()
          .completeExceptionally(
              new TooManyLoadsException("an early refresh does not wait for a load limit"));
    }
  }

  /** Returns the grants of this thread's running loads, which its own writes must not revoke. */
  public static List<Grant> grantsOfCurrentThread() {
    List<Grant> grants = new ArrayList<>(0);
    for (ActiveLoad load = CURRENT.get(); load != null; load = load.parent) {
      if (load.methodRunning && load.isGranted() && !load.oneOfSeveral) {
        grants.add(load.grant());
      }
    }
    return grants;
  }

  /** Records that this thread wrote a key while loading it. The load may have lost its lease. */
  public static void markKeyChanged(Object id) {
    ActiveLoad load = findEnclosingLoad(id, CURRENT.get());
    if (load != null) {
      load.changedItsKey = !load.oneOfSeveral;
      load.nestedPut = null;
    }
  }

  /** Drops the held puts of nested calls that a write of this thread is about to outdate. */
  public static void dropNestedPuts(KeyRange written) {
    for (ActiveLoad load = CURRENT.get(); load != null; load = load.parent) {
      if (load.nestedPut != null && written.matcher().test(KeyRange.key(load.key.engineKey()))) {
        load.nestedPut = null;
      }
    }
  }

  /** Drops the held puts that a commit could run after a write that this thread defers now. */
  public static void dropDeferrableNestedPuts() {
    for (ActiveLoad load = CURRENT.get(); load != null; load = load.parent) {
      NestedPut held = load.nestedPut;
      if (held != null && held.deferrable) {
        load.nestedPut = null;
      }
    }
  }

  /**
   * Holds the put of a nested call for the same key, in case this load has no result to store.
   * Sending that put would revoke this load's lease, and could undo another caller's eviction.
   */
  public void holdNestedPut(Runnable put) {
    nestedPut = new NestedPut(put, false, () -> false);
  }

  /** Works like {@link #holdNestedPut}, for a put that its cache may defer until a commit. */
  public void holdDeferrableNestedPut(Runnable put, BooleanSupplier rolledBack) {
    nestedPut = new NestedPut(put, true, rolledBack);
  }

  /** Returns the held put, or null if there is none or a write or rollback has outdated it. */
  public @Nullable Runnable nestedPut() {
    NestedPut held = nestedPut;
    return held == null || held.rolledBack.getAsBoolean() ? null : held.put;
  }

  public static Executor permitScopeOf(@Nullable ActiveLoad load) {
    return load == null ? LoadLimit.currentScope() : load.permitScope;
  }

  /** Returns the result of a task run in a same-thread executor, such as a permit scope. */
  @SuppressWarnings({"unchecked", "NullAway"}) // Passes on the task's own result or exception.
  public static <T extends @Nullable Object, E extends Throwable> T callInScope(
      Executor scope, Method<T, E> task) throws E {
    @Nullable Object[] outcome = new Object[2];
    scope.execute(() -> {
      try {
        outcome[0] = task.run();
      } catch (Throwable e) {
        outcome[1] = e;
      }
    });
    if (outcome[1] != null) {
      throw (E) outcome[1];
    }
    return (T) outcome[0];
  }

  public <T extends @Nullable Object, E extends Throwable> T run(Method<T, E> method) throws E {
    ActiveLoad before = CURRENT.get();
    // The engine has already counted its own loads in LoadDepth, so do not count them twice.
    int loads = kind == Kind.RUN_BY_ENGINE ? 0 : 1;
    LoadDepth.add(loads);
    CURRENT.set(this);
    try {
      return callInScope(permitScope, method);
    } finally {
      CURRENT.set(before);
      LoadDepth.add(-loads);
    }
  }

  /** Runs one method for several loads. To its nested calls, each of them is an enclosing load. */
  public static <T extends @Nullable Object, E extends Throwable> T runTogether(
      List<ActiveLoad> loads, Method<T, E> method) throws E {
    for (int i = 1; i < loads.size(); i++) {
      loads.get(i).parent = loads.get(i - 1);
      loads.get(i).sharesMethodWithParent = true;
    }
    loads.forEach(load -> load.oneOfSeveral = loads.size() > 1);
    try {
      return loads.getLast().<T, E>run(method);
    } finally {
      loads.forEach(ActiveLoad::markMethodFinished);
    }
  }

  /** Marks the method as finished, so its leftover background work no longer counts as nested. */
  public void markMethodFinished() {
    methodRunning = false;
  }

  /** Records that the method has a result, so that any later failure is that of its put. */
  public void markMethodReturned() {
    methodReturned = true;
  }

  boolean hasMethodReturned() {
    return methodReturned;
  }

  public Protector protector() {
    return key.protector();
  }

  /** Returns whether this load may store its value and share it with waiters. */
  public boolean isGranted() {
    return kind != Kind.PERMIT_ONLY && kind != Kind.RUN_BY_ENGINE;
  }

  public Grant grant() {
    return requireNonNull(grant);
  }

  /** Completes once a caller that has left may stop this load; see {@link Grant#whenUnneeded}. */
  public CompletableFuture<?> whenUnneeded() {
    return grant == null ? completedFuture(true) : grant.whenUnneeded();
  }

  /**
   * Returns whether the method loads other keys too. Its own write of this key then revokes this
   * load, because the method may have read the key's value before that write.
   */
  public boolean isOneOfSeveral() {
    return oneOfSeveral;
  }

  public boolean changedItsKey() {
    return changedItsKey;
  }

  /** Returns whether the caller's transaction has evicted the key. */
  public boolean followsEviction() {
    return kind == Kind.MISS_AFTER_EVICT;
  }

  /** Returns the outcome of storing the value, or null if that has not been attempted. */
  public @Nullable CompletableFuture<Fill> fillResult() {
    return fillResult;
  }

  /** Returns whether the store has already turned out to be unable to take the value. */
  public boolean hasFillFailed() {
    CompletableFuture<Fill> fill = fillResult;
    return fill != null && fill.getNow(Fill.STORED) == Fill.FAILED;
  }

  /**
   * Lets the engine store the value.
   *
   * @param isCurrent completes with false if the value may already be outdated
   * @param sends whether this thread may block to send the fill's commands; see {@link AppKey#send}
   */
  public CompletableFuture<Fill> fill(
      byte[] bytes,
      @Nullable Duration timeToLive,
      CompletableFuture<Boolean> isCurrent,
      boolean sends) {
    if (abandoned) {
      return completedFuture(Fill.SKIPPED);
    }
    Supplier<CompletableFuture<Fill>> fill =
        () ->
            isCurrent.thenCompose(
                storable -> storable ? grant().fill(bytes, timeToLive) : discardValue());
    CompletableFuture<Fill> outcome = sendFill(fill, sends);
    CompletableFuture<Fill> checked =
        uncommittedLoad == null ? outcome : uncommittedLoad.afterFill(outcome, bytes);
    if (!fillsWithOthers() && (sends || !deferredUntilCommit)) {
      awaitUnconfirmedFill();
    }
    return checked;
  }

  /**
   * Returns whether the caller waits for this load's fill only after it has started those of its
   * other keys, so that they travel together. A load without a lease is left out, because its
   * caller may have to write the value itself.
   */
  public boolean fillsWithOthers() {
    return oneOfSeveral && !deferredUntilCommit && !grant().isDegraded();
  }

  /** Makes the wait that {@link #fill} has left out for a load that {@link #fillsWithOthers}. */
  void afterOtherFillsStarted() {
    if (fillResult != null && fillsWithOthers()) {
      awaitUnconfirmedFill();
    }
  }

  /**
   * Makes a blocking caller wait for a fill that needs confirming, even if writes run in the
   * background. The caller's next read would otherwise miss, and load again.
   */
  private void awaitUnconfirmedFill() {
    if (!callerBlocks) {
      return;
    }
    CompletableFuture<Fill> filled = fillResult;
    if (uncommittedLoad != null) {
      uncommittedLoad.awaitFillAndEviction();
    } else if (filled != null && grant().mayNeedConfirmation() && !grant().isDegraded()) {
      filled.join();
    }
  }

  /**
   * Ends a {@linkplain #deferUntilCommit deferred} load after its transaction. Any wait for the
   * load's background write happens here, so that all writes of one commit run concurrently.
   */
  public void afterTransaction() {
    skip();
    awaitUnconfirmedFill();
  }

  /**
   * Runs the application's write and notifies waiters. Evicts the value if the lease was revoked.
   *
   * @param write returns whether it has written
   */
  public void writeAndNotify(BooleanSupplier write) {
    if (!abandoned) {
      boolean overtaken =
          uncommittedLoad != null
              && uncommittedLoad.wasRefilledSinceEviction(requireNonNull(key.signalledValue()));
      boolean written;
      try {
        written =
            !overtaken && grant().isStorable() && !grant().willBeRepeated() && write.getAsBoolean();
      } catch (RuntimeException e) {
        undoWriteIfInterrupted();
        throw e;
      }
      notifyAfterWrite(written);
    }
  }

  /**
   * Evicts the key if the application's write has failed on an interrupted thread. Lettuce sends
   * such a write before it throws, so the value may have overwritten an eviction.
   */
  public void undoWriteIfInterrupted() {
    if (Thread.currentThread().isInterrupted()) {
      try {
        key.evictionTask().run();
      } catch (RuntimeException e) {
        // The eviction is sent and fails like the write, whose exception the caller gets.
      }
    }
  }

  /** Works like {@link #writeAndNotify}, for a write that the application has already made. */
  public void notifyAfterWrite(boolean written) {
    Fill outcome = notifyWaiters().join();
    if (written && outcome == Fill.REFUSED) {
      key.evictionTask().run();
    } else if (uncommittedLoad != null) {
      uncommittedLoad.afterApplicationWrite(written);
    }
  }

  CompletableFuture<Fill> notifyWaiters() {
    return sendFill(() -> requireNonNull(key.signalledValue()).notifyWaiters(grant()), true);
  }

  /** An interrupted thread leaves its fill to another, because it could not wait for the reply. */
  private CompletableFuture<Fill> sendFill(
      Supplier<CompletableFuture<Fill>> fill, boolean mayBlock) {
    boolean sendsHere = mayBlock && !Thread.currentThread().isInterrupted();
    return recordFill(key.send(fill, sent -> !sendsHere || sent.isDone()));
  }

  /** Discards a value that may be outdated, so it is neither stored nor shared with waiters. */
  public CompletableFuture<Fill> discardValue() {
    return recordFill(grant().skip().thenApply(skipped -> Fill.REFUSED));
  }

  private CompletableFuture<Fill> recordFill(CompletableFuture<Fill> outcome) {
    fillResult = outcome;
    return outcome;
  }

  /** Keeps the load open after its call returns, so that its value can be stored at the commit. */
  public void deferUntilCommit() {
    deferredUntilCommit = true;
    cancelRollbackEviction();
    grant().deferFill(MAX_COMMIT_WAIT);
  }

  boolean isDeferredUntilCommit() {
    return deferredUntilCommit;
  }

  /** Ends the load and releases its permit, unless its value is already being stored. */
  public CompletableFuture<?> skip() {
    return endGrant(Grant::skip);
  }

  /** Ends the load when its call returns or throws, unless its value is being or will be stored. */
  CompletableFuture<?> close(@Nullable Throwable failure, boolean callerLeft) {
    methodRunning = false;
    if (failure == null || abandoned) {
      return deferredUntilCommit ? completedFuture(true) : skip();
    }
    if (callerLeft) {
      return endGrant(Grant::giveUp);
    }
    return endGrant(open -> oneOfSeveral ? open.failWithOtherKeys(failure) : open.fail(failure));
  }

  private CompletableFuture<?> endGrant(Function<Grant, CompletableFuture<?>> ending) {
    Grant open = grant;
    if (open == null || fillResult != null) {
      return completedFuture(true);
    }
    cancelRollbackEviction();
    return key.send(() -> ending.apply(open), ended -> true);
  }

  private void cancelRollbackEviction() {
    if (uncommittedLoad != null) {
      uncommittedLoad.cancelRollbackEviction();
    }
  }
}
