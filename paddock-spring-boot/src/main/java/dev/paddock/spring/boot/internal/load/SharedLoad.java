/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import dev.paddock.LoadLimit;
import dev.paddock.internal.aside.RunningLoad;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.async.Completions;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Grant;
import dev.paddock.spring.boot.internal.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheOperationInvoker.ThrowableWrapper;
import org.springframework.cache.support.SimpleValueWrapper;

/**
 * One caller's load of one key. The caller runs its method under the lease or waits for another
 * caller's load. After two loads that yield nothing for it, it runs its method without caching.
 */
@SuppressWarnings("FutureReturnValueIgnored")
public final class SharedLoad {
  private static final int ATTEMPTS = 2;

  private static final ThreadLocal<@Nullable SharedLoad> CURRENT = new ThreadLocal<>();

  private final ProtectedEntry entry;
  private final Caller caller;
  private final @Nullable SharedLoad parent;
  private final Predicate<@Nullable Object> cacheable;
  private final Consumer<@Nullable Object> put;

  private int attempts;
  private int awaitedLoads;
  private boolean sharingFailed;

  private volatile Executor scope;
  private volatile boolean running;
  private volatile long startNanos;

  /** Returns or throws what this caller's own method did. */
  private volatile @Nullable Supplier<@Nullable Object> own;

  /** The put of a nested call for the same key, which counts if this load stores nothing. */
  private volatile @Nullable Runnable nestedPut;

  public SharedLoad(
      ProtectedEntry entry,
      Caller caller,
      @Nullable SharedLoad parent,
      Predicate<@Nullable Object> cacheable,
      Consumer<@Nullable Object> put) {
    this.entry = entry;
    this.caller = caller;
    this.parent = parent;
    this.cacheable = cacheable;
    this.put = put;
    this.scope = parent == null ? LoadLimit.currentScope() : parent.scope;
  }

  /** Returns the load whose method this thread is running. */
  public static @Nullable SharedLoad current() {
    return CURRENT.get();
  }

  /** Returns the grants of the loads whose methods this thread is inside. */
  public static List<Grant> grants() {
    List<Grant> grants = new ArrayList<>(0);
    for (SharedLoad load = CURRENT.get(); load != null; load = load.parent) {
      Grant grant = load.running ? load.entry.grant() : null;
      if (grant != null) {
        grants.add(grant);
      }
    }
    return grants;
  }

  public CallTrace trace() {
    return caller.trace();
  }

  /** The engine's name for the cache, of which there is a bounded number. */
  public String cacheName() {
    return entry.engine().name();
  }

  /** Whether this thread is inside the method of an early refresh of the key. */
  public static boolean isRefreshing(Object id) {
    for (SharedLoad load = CURRENT.get(); load != null; load = load.parent) {
      if (load.running && load.entry.hit() != null && load.entry.id().equals(id)) {
        return true;
      }
    }
    return false;
  }

  public @Nullable Object get(Supplier<@Nullable Object> method) {
    SharedLoad outer = enclosing();
    if (outer != null) {
      return offer(outer, method.get());
    }
    if (RunningLoad.exists(entry.id())) {
      return method.get();
    }
    if (entry.isHeldByThisThread()) {
      Object value = getUncached(method);
      if (cacheable.test(value)) {
        entry.store(() -> put.accept(value));
      }
      return value;
    }
    while (attempts < ATTEMPTS) {
      try {
        return entry.get(() -> run(method), claimant());
      } catch (RuntimeException e) {
        if (entry.hit() != null && e.getCause() instanceof InterruptedException) {
          // The caller gets the hit instead of this exception.
          Thread.currentThread().interrupt();
        }
        Cache.ValueWrapper answer = recover(e);
        if (answer != null) {
          return answer.get();
        }
      }
    }
    return getUncached(method);
  }

  public @Nullable Object getUncached(Supplier<@Nullable Object> method) {
    return Permits.<@Nullable Object>call(entry.engine(), () -> uncached(method));
  }

  public CompletableFuture<@Nullable Object> retrieve(
      Supplier<CompletableFuture<@Nullable Object>> method,
      CallerContext context,
      CompletableFuture<?> cancelled) {
    SharedLoad outer = enclosing();
    if (outer != null) {
      return Workers.start(method).thenApply(value -> offer(outer, value));
    }
    if (attempts >= ATTEMPTS) {
      return Permits.within(
          scope, () -> Permits.start(entry.engine(), () -> context.call(() -> uncached(method))));
    }
    CompletableFuture<@Nullable Object> attempt =
        Workers.start(
            () ->
                Permits.within(
                    scope,
                    () -> entry.retrieve(() -> context.call(() -> start(method)), claimant())));
    cancelled.thenRun(() -> attempt.cancel(false));
    return attempt.exceptionallyCompose(
        failure -> {
          Cache.ValueWrapper answer = recover(Completions.unwrap(failure));
          return answer != null
              ? CompletableFuture.completedFuture(answer.get())
              : retrieve(method, context, cancelled);
        });
  }

  private @Nullable Object run(Supplier<@Nullable Object> method) {
    begin();
    Object value;
    try {
      value = within(method);
    } catch (RuntimeException | Error e) {
      return end(null, e);
    }
    return end(value, null);
  }

  private CompletableFuture<@Nullable Object> start(
      Supplier<CompletableFuture<@Nullable Object>> method) {
    begin();
    return Workers.start(() -> within(method))
        .handle(
            (value, failure) -> end(value, failure == null ? null : Completions.unwrap(failure)));
  }

  private <T extends @Nullable Object> T uncached(Supplier<T> method) {
    scope = LoadLimit.currentScope();
    return within(method);
  }

  private <T extends @Nullable Object> T within(Supplier<T> method) {
    SharedLoad before = CURRENT.get();
    CURRENT.set(this);
    try {
      return Permits.within(scope, method);
    } finally {
      CURRENT.set(before);
    }
  }

  private void begin() {
    startNanos = System.nanoTime();
    running = true;
    Grant grant = entry.grant();
    scope = grant == null ? LoadLimit.currentScope() : grant.scope();
  }

  private @Nullable Object end(@Nullable Object value, @Nullable Throwable thrown) {
    running = false;
    Throwable failure = thrown;
    try {
      if (failure == null && cacheable.test(value)) {
        entry.store(() -> put.accept(value));
        return value;
      }
      Runnable nested = nestedPut;
      if (nested != null) {
        entry.store(nested);
      }
    } catch (RuntimeException | Error e) {
      failure = e;
    }
    Outcome outcome =
        new Outcome(entry, caller, startNanos, failure == null ? value : null, failure);
    own = outcome::get;
    throw outcome.toException();
  }

  /** Returns or throws the caller's answer, or returns null if it has none yet. */
  private Cache.@Nullable ValueWrapper recover(Throwable thrown) {
    Cache.ValueWrapper hit = entry.hit();
    if (hit != null) {
      if (thrown.getCause() instanceof VirtualMachineError error) {
        throw error;
      }
      return hit;
    }
    Supplier<@Nullable Object> mine = own;
    if (mine != null) {
      return new SimpleValueWrapper(mine.get());
    }
    Outcome outcome = Outcome.in(thrown);
    if (outcome == null) {
      if (!(thrown instanceof UnstoredResult unstored)) {
        throw unchecked(thrown);
      }
      attempts = Outcome.UNAVAILABLE.equals(unstored.result()) ? ATTEMPTS : attempts + 1;
      if (unstored.result() == null) {
        bypassIfFutile();
      }
      return null;
    }
    if (outcome.isFailure()
        && !outcome.isCancellation()
        && !entry.configuration().coolDown().isZero()) {
      return new SimpleValueWrapper(outcome.get());
    }
    // After a failure the next load may well succeed, and then it serves everybody.
    attempts = outcome.isFailure() || outcome.suits(caller) ? attempts + 1 : ATTEMPTS;
    awaitedLoads = outcome.loadsIn(caller.claimant().waitedNanos());
    if (outcome.keepsFailingFor(caller)) {
      attempts = ATTEMPTS;
      bypassIfFutile();
    } else if (!outcome.isFailure()) {
      bypassIfFutile();
    }
    Cache.ValueWrapper shared = outcome.shareWith(caller, entry);
    if (shared == null) {
      outcome.onRetry();
    }
    return shared;
  }

  /**
   * Turns the uncached run into one more attempt, which tells the engine that waiting is futile.
   */
  private void bypassIfFutile() {
    if (attempts >= ATTEMPTS && !sharingFailed && entry.configuration().adaptiveWaiting()) {
      sharingFailed = true;
      attempts = ATTEMPTS - 1;
    }
  }

  private Claimant claimant() {
    Claimant claimant =
        caller.claimant().afterLoads(awaitedLoads).observedBy(trace().waits(cacheName()));
    return sharingFailed ? claimant.afterFailedSharing() : claimant;
  }

  private @Nullable SharedLoad enclosing() {
    return loadOf(entry.id(), parent);
  }

  /** Whether this thread is inside the method that loads a key. */
  public static boolean isLoading(Object id) {
    return loadOf(id, CURRENT.get()) != null;
  }

  private static @Nullable SharedLoad loadOf(Object id, @Nullable SharedLoad innermost) {
    for (SharedLoad outer = innermost; outer != null; outer = outer.parent) {
      if (outer.running && outer.entry.id().equals(id)) {
        return outer;
      }
    }
    return null;
  }

  private @Nullable Object offer(SharedLoad outer, @Nullable Object value) {
    if (cacheable.test(value)) {
      outer.nestedPut = () -> put.accept(value);
    }
    return value;
  }

  public static RuntimeException unchecked(Throwable thrown) {
    if (thrown instanceof Error error) {
      throw error;
    }
    return thrown instanceof RuntimeException runtime ? runtime : new ThrowableWrapper(thrown);
  }
}
