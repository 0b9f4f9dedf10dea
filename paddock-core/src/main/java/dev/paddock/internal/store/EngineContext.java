/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.store;

import dev.paddock.CacheEvent;
import dev.paddock.CacheProblem;
import dev.paddock.PaddockListener;
import dev.paddock.TooManyCallsException;
import dev.paddock.internal.Deadlines;
import dev.paddock.internal.Events;
import dev.paddock.internal.Limits;
import dev.paddock.internal.Wording;
import dev.paddock.spi.Environment;
import dev.paddock.spi.FillStore;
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
  private final Gateway gateway;
  private final Events<CacheEvent> events;
  private final Problems problems;
  private final StoreOptions options;
  private final Wording wording;
  private final AtomicInteger pendingCalls = new AtomicInteger();
  private final RunningRefreshes refreshes = new RunningRefreshes();
  private final AtomicBoolean closed;
  private final CompletableFuture<Boolean> stopped;

  public EngineContext(
      Environment env, FillStore store, StoreOptions options, List<PaddockListener> listeners) {
    this(
        env,
        store,
        options,
        Wording.current(),
        Events.ofCaches(listeners),
        new Problems(env),
        new AtomicBoolean(),
        new CompletableFuture<>());
  }

  private EngineContext(
      Environment env,
      FillStore store,
      StoreOptions options,
      Wording wording,
      Events<CacheEvent> events,
      Problems problems,
      AtomicBoolean closed,
      CompletableFuture<Boolean> stopped) {
    this.env = env;
    this.options = options;
    this.wording = wording;
    this.events = events;
    this.problems = problems;
    this.closed = closed;
    this.stopped = stopped;
    Deadlines deadlines = new Deadlines(env, options.commandTimeout().toNanos());
    this.gateway =
        new Gateway(
            env,
            store,
            deadlines,
            new Breaker(env, events, store, deadlines),
            problems,
            events,
            wording,
            Limits.millisRoundedUp(options.commandTimeout()));
  }

  /** Returns a context for another store, with the same environment, listeners and lifecycle. */
  public EngineContext withStore(FillStore store) {
    return new EngineContext(env, store, options, wording, events, problems, closed, stopped);
  }

  /** Returns how options are named in messages that are not about one particular cache. */
  public Wording wording() {
    return wording;
  }

  public Problems problems() {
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

  /** Counts an asynchronous call as pending. If too many are, fails the call and returns false. */
  public boolean tryAdmitAsyncCall(String cache, CompletableFuture<?> call, int keys) {
    if (pendingCalls.addAndGet(keys) > MAX_PENDING_CALLS) {
      pendingCalls.addAndGet(-keys);
      String cause = MAX_PENDING_CALLS + " asynchronous calls are pending";
      problems.report(cache, CacheProblem.Kind.OVERLOADED, this, cause, null);
      call.completeExceptionally(
          new TooManyCallsException(cause + ": wait for some to complete before making more"));
      return false;
    }
    var unused = call.whenComplete((value, error) -> pendingCalls.addAndGet(-keys));
    return true;
  }

  /** Schedules a task, unless the environment has been closed. */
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

  public RunningRefreshes refreshes() {
    return refreshes;
  }

  public Gateway gateway() {
    return gateway;
  }

  public Events<CacheEvent> events() {
    return events;
  }

  /** Runs a task on the executor. Returns false if the executor has been shut down. */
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

  public double randomUnit() {
    return env.randomUnit();
  }
}
