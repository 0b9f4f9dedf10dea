/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.CacheEvent;
import dev.paddock.CacheProblem;
import dev.paddock.PaddockListener;
import dev.paddock.TooManyCallsException;
import dev.paddock.internal.Checks;
import dev.paddock.internal.DeadlineTimer;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreOptions;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** The state that all layers of one Paddock share, such as its environment, store and listeners. */
public final class EngineContext {
  private static final int MAX_PENDING_CALLS = 250_000;

  private final Environment env;
  private final StoreGateway gateway;
  private final EventDispatcher<CacheEvent> events;
  private final ProblemTracker problems;
  private final StoreOptions options;
  private final OptionWording wording;
  private final AtomicInteger pendingCalls = new AtomicInteger();
  private final RefreshLimiter refreshLimiter = new RefreshLimiter();
  private final AtomicBoolean closed;
  private final CompletableFuture<Boolean> stopped;

  public EngineContext(
      Environment env, FillStore store, StoreOptions options, List<PaddockListener> listeners) {
    this(
        env,
        store,
        options,
        OptionWording.current(),
        EventDispatcher.ofCaches(listeners),
        new ProblemTracker(env),
        new AtomicBoolean(),
        new CompletableFuture<>());
  }

  private EngineContext(
      Environment env,
      FillStore store,
      StoreOptions options,
      OptionWording wording,
      EventDispatcher<CacheEvent> events,
      ProblemTracker problems,
      AtomicBoolean closed,
      CompletableFuture<Boolean> stopped) {
    this.env = env;
    this.options = options;
    this.wording = wording;
    this.events = events;
    this.problems = problems;
    this.closed = closed;
    this.stopped = stopped;
    DeadlineTimer deadlines = new DeadlineTimer(env, options.commandTimeout().toNanos());
    this.gateway =
        new StoreGateway(
            env,
            store,
            deadlines,
            new CircuitBreaker(env, events, store, deadlines),
            new StoreHealth(store, problems, closed::get),
            events,
            wording,
            Checks.millisRoundedUp(options.commandTimeout()));
  }

  /** Returns a context for another store, with the same environment, listeners and lifecycle. */
  public EngineContext withStore(FillStore store) {
    return new EngineContext(env, store, options, wording, events, problems, closed, stopped);
  }

  /** Returns how options are named in messages that are not about one particular cache. */
  public OptionWording wording() {
    return wording;
  }

  public ProblemTracker problems() {
    return problems;
  }

  public boolean isClosed() {
    return closed.get();
  }

  public void markClosed() {
    closed.set(true);
  }

  /** Returns a future that completes when closing has finished and timers no longer run. */
  public CompletableFuture<Boolean> whenStopped() {
    return stopped;
  }

  /** Counts each key of a call as pending. Above the limit, fails the call and returns false. */
  public boolean tryAdmitAsyncCall(String cache, CompletableFuture<?> call, int keys) {
    if (pendingCalls.addAndGet(keys) > MAX_PENDING_CALLS) {
      pendingCalls.addAndGet(-keys);
      String cause = MAX_PENDING_CALLS + " asynchronous calls are pending";
      problems.report(cache, CacheProblem.Kind.OVERLOADED, this, cause, null);
      call.completeExceptionally(
          new TooManyCallsException(cause + ": wait for some to complete before making more"));
      return false;
    }
    var _ = call.whenComplete((value, error) -> pendingCalls.addAndGet(-keys));
    return true;
  }

  public Environment.Timer schedule(Runnable task, long delayNanos) {
    try {
      return env.schedule(task, delayNanos);
    } catch (RejectedExecutionException e) {
      return () -> {};
    }
  }

  public Environment env() {
    return env;
  }

  public RefreshLimiter refreshLimiter() {
    return refreshLimiter;
  }

  public StoreGateway gateway() {
    return gateway;
  }

  public EventDispatcher<CacheEvent> events() {
    return events;
  }

  public boolean execute(Runnable task) {
    try {
      env.executor().execute(task);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  public String newOwnerId() {
    HexFormat hex = HexFormat.of();
    return hex.toHexDigits(env.randomLong()) + hex.toHexDigits(env.randomLong());
  }

  public long newEpoch() {
    long epoch = env.randomLong();
    return (int) epoch == 0 ? epoch + 1 : epoch;
  }

  public double randomDouble() {
    return env.randomUnit();
  }
}
