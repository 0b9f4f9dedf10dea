/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.client;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.Cache;
import dev.paddock.LoadLimit;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.Grant.Fill;
import dev.paddock.internal.claim.LoadDepth;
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
 * One caller's own load, from its grant until it is filled, skipped or failed. The loads whose
 * methods a thread is inside form a chain, by which nested calls and writes of a key are
 * recognized.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
public final class OpenLoad {
  /** How long a lease waits for a commit. Transactions may be waiting for each other's keys. */
  private static final Duration COMMIT_WAIT = Duration.ofSeconds(2);

  /** A protected load takes three to four times as much stack as a call in plain Spring. */
  private static final int MAX_DEPTH = 24;

  private static final ThreadLocal<@Nullable OpenLoad> CURRENT = new ThreadLocal<>();

  /** The application's code. */
  public interface Method<T extends @Nullable Object, E extends Throwable> {
    @Nullable T run() throws E;
  }

  /** What a load's grant is for. */
  enum Kind {
    MISS,
    /** A miss in a transaction that has evicted the key. */
    EVICTED,
    REFRESH,
    /** The load limit alone. */
    PERMIT,
    /** The engine runs the load itself, so there is no grant. */
    LOADER
  }

  private final AppKey<?> key;
  private final @Nullable OpenLoad parent;
  private final @Nullable Grant grant;
  private final Kind kind;
  private final Executor scope;
  private final @Nullable UncommittedLoad uncommitted;

  private volatile boolean running = true;
  private volatile boolean deferred;
  private volatile boolean changedItsKey;

  /** A call of its method was refused for a refresh's sake, so its result may be a fallback. */
  private volatile boolean abandoned;

  private volatile @Nullable CompletableFuture<Fill> filled;

  /** The put of a nested call for the same key, which counts if this load stores nothing. */
  public volatile @Nullable Runnable nestedPut;

  OpenLoad(
      AppKey<?> key,
      @Nullable OpenLoad parent,
      @Nullable Grant grant,
      Kind kind,
      Executor scope,
      @Nullable UncommittedLoad uncommitted) {
    this.uncommitted = uncommitted;
    this.key = key;
    this.parent = parent;
    this.grant = grant;
    this.kind = kind;
    this.scope = grant == null ? scope : grant.scope();
  }

  /** Describes a load that the engine runs itself, on this thread. */
  public static OpenLoad ofLoader(Cache<?, ?> engine, Object id, @Nullable OpenLoad parent) {
    return new OpenLoad(
        new UnsharedKey<>(engine, id), parent, null, Kind.LOADER, LoadLimit.currentScope(), null);
  }

  /** Returns the innermost load whose method this thread is running. */
  public static @Nullable OpenLoad current() {
    return CURRENT.get();
  }

  /** Whether this thread is inside so many loads that the stack has no room to protect more. */
  public static boolean isDeep() {
    return LoadDepth.get() >= MAX_DEPTH;
  }

  /**
   * Whether a miss on this thread runs its method directly and then makes a plain put. A call that
   * needs a permit remains a load, so only the first one under each limit costs more stack.
   */
  public static boolean goesThrough(Cache<?, ?> engine) {
    return isDeep() && !Coordinator.of(engine).needsPermit();
  }

  /** Returns the outermost running load of a key in a chain, for which a claim would wait. */
  public static @Nullable OpenLoad find(Object id, @Nullable OpenLoad innermost) {
    OpenLoad found = null;
    for (OpenLoad load = innermost; load != null; load = load.parent) {
      found = load.running && load.key.id().equals(id) ? load : found;
    }
    return found;
  }

  /**
   * Whether a read must miss, because the refresh or confirming load around it would otherwise
   * store the old value again.
   */
  public static boolean isReplacing(Supplier<Object> id) {
    OpenLoad load = CURRENT.get() == null ? null : find(id.get(), CURRENT.get());
    return load != null
        && (load.kind == Kind.REFRESH || (load.grant != null && load.grant.isConfirming()));
  }

  /**
   * Ends the early refresh that a claim is nested in, if the claim has to wait. Its caller has a
   * value, and must not queue for a load limit. The loads in between store nothing either.
   */
  static Claim unlessRefreshWaits(Claim claim, @Nullable OpenLoad innermost) {
    List<OpenLoad> chain = new ArrayList<>(0);
    for (OpenLoad load = innermost; load != null && load.running; load = load.parent) {
      chain.add(load);
      if (load.kind == Kind.REFRESH) {
        claim.waiting().thenRun(() -> abandon(chain, claim));
        break;
      }
    }
    return claim;
  }

  private static void abandon(List<OpenLoad> loads, Claim claim) {
    if (!claim.answer().isDone()) {
      loads.forEach(load -> load.abandoned = true);
      claim
          .answer()
          .completeExceptionally(
              new TooManyLoadsException("an early refresh does not wait for a load limit"));
    }
  }

  /** Returns the grants of the loads that this thread is inside, which its writes do not fence. */
  public static List<Grant> grants() {
    List<Grant> grants = new ArrayList<>(0);
    for (OpenLoad load = CURRENT.get(); load != null; load = load.parent) {
      if (load.running && load.isGranted()) {
        grants.add(load.grant());
      }
    }
    return grants;
  }

  /** Notes a write of a key that may be unable to spare the lease of this thread's own load. */
  public static void onChange(Object id) {
    OpenLoad load = find(id, CURRENT.get());
    if (load != null) {
      load.changedItsKey = true;
    }
  }

  /**
   * Returns the scope in which calls count as nested in a load, or in this thread's if it is null.
   */
  public static Executor scopeOf(@Nullable OpenLoad load) {
    return load == null ? LoadLimit.currentScope() : load.scope;
  }

  /** Runs a task in a scope, which stays on this thread. */
  @SuppressWarnings({"unchecked", "NullAway"}) // It returns and throws only what the task does.
  public static <T extends @Nullable Object, E extends Throwable> T within(
      Executor scope, Method<T, E> task) throws E {
    @Nullable Object[] outcome = new Object[2];
    scope.execute(
        () -> {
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

  /** Runs the method, or starts an asynchronous one. */
  public <T extends @Nullable Object, E extends Throwable> T run(Method<T, E> method) throws E {
    OpenLoad before = CURRENT.get();
    // The engine counts the loads that it runs itself.
    int loads = kind == Kind.LOADER ? 0 : 1;
    LoadDepth.add(loads);
    CURRENT.set(this);
    try {
      return within(scope, method);
    } finally {
      CURRENT.set(before);
      LoadDepth.add(-loads);
    }
  }

  /**
   * Says that the method has its outcome, so that work which it has left behind is not part of it.
   */
  public void returned() {
    running = false;
  }

  public Cache<?, ?> engine() {
    return key.engine();
  }

  /** Whether it has a grant for its key, through which it can store a value and answer waiters. */
  public boolean isGranted() {
    return kind != Kind.PERMIT && kind != Kind.LOADER;
  }

  public Grant grant() {
    return requireNonNull(grant);
  }

  /** Whether its method has written its own key, so that its result is the later write. */
  public boolean changedItsKey() {
    return changedItsKey;
  }

  /** Whether its caller's transaction has evicted the key. */
  public boolean followsEviction() {
    return kind == Kind.EVICTED;
  }

  /** Returns what has become of its value, or null if it has offered none. */
  public @Nullable CompletableFuture<Fill> filled() {
    return filled;
  }

  /**
   * Lets the engine store the value.
   *
   * @param current completes with false if the value may be older than a change of the key
   * @param sends whether this thread sends the commands until the fill has ended
   */
  public CompletableFuture<Fill> fill(
      byte[] bytes,
      @Nullable Duration timeToLive,
      CompletableFuture<Boolean> current,
      boolean sends) {
    if (abandoned) {
      return completedFuture(Fill.SKIPPED);
    }
    Supplier<CompletableFuture<Fill>> fill =
        () ->
            current.thenCompose(storable -> storable ? grant().fill(bytes, timeToLive) : refuse());
    CompletableFuture<Fill> outcome = ends(key.send(fill, sent -> !sends || sent.isDone()));
    if (uncommitted == null) {
      return outcome;
    }
    CompletableFuture<Fill> checked = uncommitted.afterFill(outcome, bytes);
    if (sends || !deferred) {
      uncommitted.await();
    }
    return checked;
  }

  /**
   * Ends a deferred load with its transaction. Background fills are awaited only here, so that
   * those of one commit overlap.
   */
  public void afterTransaction() {
    skip();
    if (uncommitted != null) {
      uncommitted.await();
    }
  }

  /**
   * Lets the application store the value and signals that. Undoes it if the lease was revoked.
   *
   * @param write returns whether it has written
   */
  public void signal(BooleanSupplier write) {
    if (!abandoned) {
      boolean overtaken =
          uncommitted != null && uncommitted.isOvertaken(requireNonNull(key.signals()));
      confirm(!overtaken && grant().isStorable() && write.getAsBoolean());
    }
  }

  /** As {@link #signal}, after the application's write. */
  public void confirm(boolean written) {
    Fill outcome = announce().join();
    if (written && outcome == Fill.REFUSED) {
      key.removal().run();
    } else if (uncommitted != null) {
      uncommitted.afterSignal(written);
    }
  }

  CompletableFuture<Fill> announce() {
    return ends(
        key.send(() -> requireNonNull(key.signals()).announce(grant()), CompletableFuture::isDone));
  }

  /** Keeps a value that may be outdated from the cache and from the callers that wait for it. */
  public CompletableFuture<Fill> refuse() {
    return ends(grant().skip().thenApply(skipped -> Fill.REFUSED));
  }

  private CompletableFuture<Fill> ends(CompletableFuture<Fill> outcome) {
    filled = outcome;
    return outcome;
  }

  /** Keeps the grant beyond the call, until a commit lets it fill or {@link #skip} ends it. */
  public void defer() {
    deferred = true;
    storesNothing();
    grant().defer(COMMIT_WAIT);
  }

  /** Ends a load that has offered no value, and returns its permit. */
  public CompletableFuture<?> skip() {
    return end(Grant::skip);
  }

  /** Ends the load when its call ends, unless its value is on its way or waits for a commit. */
  CompletableFuture<?> close(@Nullable Throwable failure, boolean callerLeft) {
    running = false;
    if (failure == null || abandoned) {
      return deferred ? completedFuture(true) : skip();
    }
    return end(open -> callerLeft ? open.giveUp() : open.fail(failure));
  }

  private CompletableFuture<?> end(Function<Grant, CompletableFuture<?>> ending) {
    Grant open = grant;
    if (open == null || filled != null) {
      return completedFuture(true);
    }
    storesNothing();
    return key.send(() -> ending.apply(open), ended -> true);
  }

  private void storesNothing() {
    if (uncommitted != null) {
      uncommitted.storesNothing();
    }
  }
}
