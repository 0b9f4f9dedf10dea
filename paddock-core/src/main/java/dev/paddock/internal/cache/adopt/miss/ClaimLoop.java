/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.miss;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.CacheConfiguration;
import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.async.CallerStack;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.StaleValue;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad.Kind;
import dev.paddock.internal.cache.adopt.miss.AppKey.SharingScope;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Handles one caller's miss or early refresh. It sends {@link Claim}s until the caller gets another
 * caller's value or failure, or a load of its own. The engine decides how long each claim waits.
 *
 * <p>{@link #claim} and {@link #handleAnswer} make all decisions. {@link #get} calls them in a
 * blocking loop, and {@link #getAsync} calls them asynchronously. {@link BulkClaimLoop} calls them
 * for many keys at a time.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
public final class ClaimLoop<V> {
  /** After this many waits without a usable value, a caller loads for itself. */
  private static final int MAX_WASTED_WAITS = 2;

  private static final int MAX_CLAIMS_PER_CALL = MAX_WASTED_WAITS + 2;

  /** Runs the caller's method with {@link ActiveLoad#run}, and stores the result if cacheable. */
  public interface Loader<V, E extends Throwable> {
    @Nullable V load(ActiveLoad load) throws E;
  }

  /** Wraps what a caller gets for another caller's failure in a failure backoff or an overload. */
  public static final class SharedFailureException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private SharedFailureException(Throwable failure) {
      super(null, failure, false, false);
    }

    public Throwable failure() {
      return requireNonNull(getCause());
    }
  }

  record LoadOrValue<V>(@Nullable ActiveLoad load, @Nullable V value) {}

  private final AppKey<V> key;
  private final Protector protector;
  private final CacheConfiguration<?, ?> config;
  private final Supplier<Claimant> caller;
  private final @Nullable ActiveLoad parent;
  private final AppKey.@Nullable Hit<V> hitToRefresh;
  private final Executor permitScope;
  private Claimant lastClaimant = Claimant.UNKNOWN;
  private int claimCount;
  private int wastedWaits;

  private boolean stoppedWaiting;
  private boolean readWithOtherKeys;

  private final boolean evictedByCaller;
  private boolean evictedByTransaction;
  private boolean inWritingTransaction;

  /** Whether the caller loads without a lease, and so asks only for a load limit's permit. */
  private boolean permitOnly;

  /** Stored bytes that this caller cannot use, and may overwrite with the value it loads. */
  private byte @Nullable [] unusableBytes;

  private final @Nullable StaleValue staleValue;

  /** Whether this caller gets {@link #staleValue} instead of a wait or a failure. */
  private boolean takesStale;

  /**
   * Creates the loop for one call.
   *
   * @param parent the load whose method makes this call, if any
   * @param hitToRefresh the cached value in an early refresh, which is returned unless a new one is
   *     stored
   */
  public ClaimLoop(
      AppKey<V> key,
      Supplier<Claimant> caller,
      @Nullable ActiveLoad parent,
      AppKey.@Nullable Hit<V> hitToRefresh) {
    this.key = key;
    this.protector = key.protector();
    this.config = protector.configuration();
    this.caller = caller;
    this.parent = parent;
    this.hitToRefresh = hitToRefresh;
    this.permitScope = ActiveLoad.permitScopeOf(parent);
    this.unusableBytes = key.rejectedBytes();
    this.staleValue = key.staleValue();
    this.takesStale = staleValue != null && staleValue.bytes() != null;
    // With ConfirmLoads.NEVER, the application has declared that a change precedes its eviction.
    this.evictedByCaller = RawValues.marksEvictions(config) && key.wasEvictedByCaller();
  }

  /** Asks to load the key, or only for a load permit. Returns null if the caller needs neither. */
  private @Nullable Claim claim(boolean blocking) {
    return claim(blocking, null);
  }

  /**
   * Works like {@link #claim(boolean)}.
   *
   * @param inBatch adds the batch of a bulk read to the claimant; null for a single read
   */
  @Nullable Claim claim(boolean blocking, @Nullable UnaryOperator<Claimant> inBatch) {
    SharingScope scope = key.sharingScope();
    permitOnly |=
        hitToRefresh == null
            && (scope == SharingScope.CALLER || claimCount++ == MAX_CLAIMS_PER_CALL);
    if (permitOnly && config.loadLimit() == null) {
      return null;
    }
    Claimant claimant =
        inBatch == null ? nextClaimant(blocking) : inBatch.apply(nextClaimant(blocking));
    lastClaimant = claimant;
    Supplier<Claim> claim =
        () -> ActiveLoad.callInScope(permitScope, () -> claim(scope, blocking, claimant));
    Supplier<Claim> bounded =
        hitToRefresh != null || config.loadLimit() == null
            ? claim
            : () -> ActiveLoad.abandonRefreshOnWait(claim.get(), parent);
    if (permitOnly) {
      return bounded.get();
    }
    return inBatch != null && hitToRefresh == null
        ? key.claimInBatch(bounded, readWithOtherKeys)
        : key.claim(bounded, blocking, hitToRefresh != null);
  }

  /** Records that the call reads several keys; see {@link #needsOwnLoad}. */
  public void markReadWithOtherKeys() {
    readWithOtherKeys = true;
  }

  public Protector protector() {
    return protector;
  }

  public boolean isRefresh() {
    return hitToRefresh != null;
  }

  int maxConcurrentCommands() {
    return key.maxConcurrentCommands();
  }

  boolean asksOnlyForPermit() {
    return permitOnly;
  }

  private Claimant nextClaimant(boolean blocking) {
    Claimant claimant = caller.get();
    if (key.signalledValue() != null) {
      // Drop the arguments, so that this caller shares no failure with others. Callers with the
      // same signal key and equal arguments may still be different tenants.
      claimant = claimant.withInvocation(claimant.method(), null);
    }
    if (claimCount == 1) {
      evictedByTransaction = key.revokeLeasesIfEvicted();
    }
    inWritingTransaction = claimant.mayWrite();
    // Asynchronous callers share their threads, so the eviction may have been another request's.
    boolean mayHaveChange = inWritingTransaction || (evictedByCaller && blocking);
    if (evictedByTransaction || mayHaveChange) {
      boolean sharesAnyway = blocking && !evictedByTransaction && key.sharesLoadsThroughLock();
      claimant = claimant.withMayWrite(!sharesAnyway);
    }
    if (claimant.mayWrite() || (!blocking && claimant.holdsDbConnection())) {
      // A transaction may save what it reads. An asynchronous caller that holds a connection is in
      // a reactive one.
      takesStale = false;
    }
    stoppedWaiting |= claimant.loadsWithoutWaiting() || wastedWaits >= MAX_WASTED_WAITS;
    stoppedWaiting |= hitToRefresh == null && ActiveLoad.isInsideBulkRead(parent);
    return stoppedWaiting || permitOnly ? claimant.withoutWaiting() : claimant;
  }

  private Claim claim(SharingScope scope, boolean blocking, Claimant claimant) {
    if (permitOnly) {
      return protector.acquirePermit(blocking, claimant);
    }
    byte[] name = key.engineKey();
    if (hitToRefresh != null) {
      return requireNonNull(protector.earlyRefresher())
          .claim(name, hitToRefresh.bytes(), hitToRefresh.timeToLive(), blocking, claimant);
    }
    if (scope != SharingScope.FLEET) {
      return protector.claimInProcess(
          name, blocking, scope == SharingScope.PROCESS_IN_OUTAGE, claimant);
    }
    if (unusableBytes == null && staleValue != null) {
      return protector.claimStale(name, blocking, staleValue.keptFor(), takesStale, claimant);
    }
    return unusableBytes == null
        ? protector.claim(name, blocking, key.unreadableBytes(), claimant)
        : protector.claimInPlaceOf(name, blocking, unusableBytes, claimant);
  }

  /** Acts on a completed claim. Returns null to claim again, and throws if the call must fail. */
  @Nullable LoadOrValue<V> handleAnswer(@Nullable Claim claim, boolean blocking) {
    if (claim == null) {
      return openLoad(null, blocking);
    }
    Claim.Answer answer = null;
    Throwable failure = null;
    try {
      answer = claim.answer().join();
    } catch (CompletionException | CancellationException e) {
      failure = FutureErrors.unwrap(e);
    }
    if (answer instanceof Grant grant) {
      return onGranted(claim, grant, blocking);
    }
    if (hitToRefresh != null) {
      return new LoadOrValue<>(null, hitToRefresh.value());
    }
    if (takesStale
        && (failure == null ? !(answer instanceof Claim.Value) : isConfiguredFailure(failure))) {
      AppKey.Hit<V> stale = takeStaleValue(!(answer instanceof Claim.NotGranted));
      return stale == null ? null : new LoadOrValue<>(null, stale.value());
    }
    if (answer instanceof Claim.Failure passed) {
      // If the application stores the value itself, several tenants may use one signal key. Hide
      // the kind of failure in that case, because it could be another tenant's.
      Throwable blank = key.signalledValue() == null ? passed.exceptionFor(lastClaimant) : null;
      if (blank != null) {
        throw new SharedFailureException(blank);
      }
      failure = passed.forOtherCallers();
      stoppedWaiting = true;
    }
    if (failure != null && isConfiguredFailure(failure)) {
      throw CallerStack.applyTo((RuntimeException) failure);
    }
    if (failure instanceof CancellationException) {
      return onCancelled();
    }
    if (permitOnly) {
      // Load without a permit, because the cache is switched off or closed.
      return openLoad(null, blocking);
    }
    if (answer instanceof Claim.Value value) {
      AppKey.Found<V> found = needsOwnLoad(claim) ? null : decode(value.bytes());
      if (found != null) {
        protector.onLoadAvoided(claim);
        return new LoadOrValue<>(null, found.value());
      }
      unusableBytes = value.bytes();
    }
    stoppedWaiting |= answer instanceof Claim.NotGranted;
    wastedWaits += claim.whenWaitStarts().isDone() ? 1 : 0;
    return null;
  }

  /**
   * Decodes another caller's value, or returns null. Without Paddock this call would be a plain
   * miss, so a decoding error must not fail the call. After an error, the caller stops waiting for
   * other loads, whose values would be unreadable too.
   */
  private AppKey.@Nullable Found<V> decode(byte[] bytes) {
    try {
      return key.decode(bytes);
    } catch (RuntimeException e) {
      stoppedWaiting = true;
      return null;
    }
  }

  /** Returns null if the caller has no stale value that it may still get and can read. */
  private AppKey.@Nullable Hit<V> takeStaleValue(boolean afterFailure) {
    if (!takesStale || protector.unprotectedMode() != null) {
      return null;
    }
    takesStale = false;
    StaleValue stale = requireNonNull(staleValue);
    byte[] bytes = requireNonNull(stale.bytes());
    AppKey.Found<V> found;
    try {
      found = key.decode(bytes);
    } catch (RuntimeException e) {
      // Without stale values, the caller would never have seen these bytes.
      return null;
    }
    return found != null && protector.tryServeStale(key.engineKey(), stale, afterFailure)
        ? new AppKey.Hit<>(found.value(), bytes, null)
        : null;
  }

  /**
   * Returns whether another caller's value could lack this caller's uncommitted change. A bulk read
   * claims a key long after it has read it. A value that it finds without waiting is therefore a
   * hit, as it would be for a single read at that time.
   */
  private boolean needsOwnLoad(Claim claim) {
    return lastClaimant.mayWrite() && (!readWithOtherKeys || claim.whenWaitStarts().isDone());
  }

  /**
   * Returns whether a failure comes from an option that the application has set, such as {@code
   * maxWait}, and so should reach the caller.
   */
  private boolean isConfiguredFailure(Throwable failure) {
    return (failure instanceof TooManyLoadsException && config.loadLimit() != null)
        || (failure instanceof FillTimeoutException && (key.failsAfterMaxWait() || permitOnly))
        || (failure instanceof LoadFailedException && !config.coolDown().isZero());
  }

  /** Handles a cancelled claim. An interrupted caller runs its method without taking the lease. */
  private @Nullable LoadOrValue<V> onCancelled() {
    if (permitOnly) {
      throw new PaddockInterruptedException("interrupted while waiting for a load permit", null);
    }
    permitOnly = Thread.currentThread().isInterrupted();
    return null;
  }

  private LoadOrValue<V> onGranted(Claim claim, Grant grant, boolean blocking) {
    LoadOrValue<V> step = openLoad(grant, blocking);
    AppKey.SignalledValue<V> signalledValue = permitOnly ? null : key.signalledValue();
    if (signalledValue == null
        || grant.isSecondLoad()
        // In an outage, a bulk read would wait for one timeout per key.
        || (lastClaimant.batch() != null && grant.isDegraded())
        || !signalledValue.needsReread(claim, grant)
        || needsOwnLoad(claim)) {
      return step;
    }
    ActiveLoad load = requireNonNull(step.load);
    AppKey.Found<V> found;
    try {
      found = signalledValue.readAgain();
    } catch (RuntimeException | Error e) {
      load.close(e, false);
      throw e;
    }
    if (found == null) {
      return step;
    }
    protector.onLoadAvoided(claim);
    load.notifyWaiters();
    return new LoadOrValue<>(null, found.value());
  }

  private LoadOrValue<V> openLoad(@Nullable Grant grant, boolean blocking) {
    Kind kind =
        permitOnly
            ? Kind.PERMIT_ONLY
            : hitToRefresh != null
                ? Kind.REFRESH
                : evictedByTransaction ? Kind.MISS_AFTER_EVICT : Kind.MISS;
    UncommittedLoad uncommitted =
        grant == null || permitOnly || !(inWritingTransaction || evictedByTransaction)
            ? null
            : UncommittedLoad.trackIfNeeded(key, grant, evictedByTransaction);
    return new LoadOrValue<>(
        new ActiveLoad(key, parent, grant, kind, permitScope, uncommitted, blocking), null);
  }

  /** Returns the hit that is being refreshed, or null if it has expired or the call missed. */
  private AppKey.@Nullable Hit<V> unexpiredHit(ActiveLoad load) {
    return hitToRefresh == null || load.grant().hasOldValueExpired() ? null : hitToRefresh;
  }

  @Nullable V valueToReturn(ActiveLoad load, @Nullable V value) {
    AppKey.Hit<V> oldHit = load.fillResult() == null ? unexpiredHit(load) : null;
    return oldHit == null ? value : oldHit.value();
  }

  /** Returns the old value to serve after a failed reload, or null if the call must fail. */
  AppKey.@Nullable Hit<V> fallbackAfterFailure(ActiveLoad load, Throwable failure) {
    if (failure instanceof VirtualMachineError
        || failure.getCause() instanceof VirtualMachineError) {
      return null;
    }
    // A stale value does not hide the failure of a put, because the method has a newer result.
    return takesStale && !load.hasMethodReturned() ? takeStaleValue(true) : unexpiredHit(load);
  }

  /** Restores the interrupt that a failure stands for, before that failure is swallowed. */
  public static void keepInterrupt(Throwable failure) {
    if (failure instanceof InterruptedException
        || failure.getCause() instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
  }

  public <E extends Throwable> @Nullable V get(Loader<V, E> loader) throws E {
    LoadOrValue<V> step = null;
    while (step == null) {
      Claim claim = claim(true);
      if (claim != null) {
        Claim.await(claim.answer());
      }
      step = handleAnswer(claim, true);
    }
    ActiveLoad load = step.load;
    if (load == null) {
      return step.value;
    }
    V value;
    try {
      value = loader.load(load);
    } catch (Throwable e) {
      load.close(e, Thread.currentThread().isInterrupted()).join();
      AppKey.Hit<V> oldHit = fallbackAfterFailure(load, e);
      if (oldHit == null) {
        throw e;
      }
      keepInterrupt(e);
      return oldHit.value();
    }
    load.close(null, false).join();
    return valueToReturn(load, value);
  }

  /**
   * Returns the value asynchronously, and holds no thread while it waits.
   *
   * @param callerLeft completes when nobody wants the result any longer
   */
  public CompletableFuture<@Nullable V> getAsync(
      Function<ActiveLoad, CompletableFuture<@Nullable V>> loader,
      CompletableFuture<?> callerLeft) {
    Claim claim = claim(false);
    CompletableFuture<?> answer = claim == null ? completedFuture(true) : claim.answer();
    callerLeft.thenRun(() -> answer.cancel(false));
    boolean here = claim == null || (answer.isDone() && key.mayLoadOnThisThread());
    return answer
        .handleAsync(
            (found, failure) -> {
              if (callerLeft.isDone() && !(found instanceof Grant)) {
                throw new CancellationException();
              }
              LoadOrValue<V> step = handleAnswer(claim, false);
              if (step == null) {
                return getAsync(loader, callerLeft);
              }
              return step.load == null
                  ? CompletableFuture.<@Nullable V>completedFuture(step.value)
                  : runLoadAsync(step.load, loader, callerLeft);
            },
            here ? Runnable::run : protector.executor())
        .thenCompose(result -> result);
  }

  private CompletableFuture<@Nullable V> runLoadAsync(
      ActiveLoad load,
      Function<ActiveLoad, CompletableFuture<@Nullable V>> loader,
      CompletableFuture<?> callerLeft) {
    CompletableFuture<@Nullable V> loaded = completedFuture(load).thenCompose(loader);
    return loaded
        .handle((value, thrown) -> {
          Throwable failure = thrown == null ? null : FutureErrors.unwrap(thrown);
          // If the caller is still waiting, a CancellationException counts as a failed load.
          boolean left = callerLeft.isDone() && failure instanceof CancellationException;
          CompletableFuture<?> closed = load.close(failure, left);
          if (failure == null) {
            // Until the load has deleted a stale value, the caller's next read could still get it.
            return staleValue == null || closed.isDone()
                ? CompletableFuture.<@Nullable V>completedFuture(valueToReturn(load, value))
                : closed.<@Nullable V>thenApplyAsync(_ -> value, protector.executor());
          }
          takesStale &= !left;
          AppKey.Hit<V> oldHit = fallbackAfterFailure(load, failure);
          return oldHit == null
              ? loaded
              : CompletableFuture.<@Nullable V>completedFuture(oldHit.value());
        })
        .thenCompose(result -> result);
  }
}
