/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.limit;

import dev.paddock.internal.cache.store.EngineContext;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A bulkhead that limits the concurrent loads of this process and of each of its caches. Loads
 * without a permit wait in a bounded FIFO queue. If a cache has reached its own limit, its queued
 * loads are skipped. Thread-safe.
 */
public final class Bulkhead {
  public static final int NO_LIMIT = Integer.MAX_VALUE;

  private final int maxRunning;
  private final int maxQueued;
  private final Object lock = new Object();
  private final ArrayDeque<Ticket> queue = new ArrayDeque<>();
  private int running;
  private int runningWithoutConnection;
  private boolean hasReservedPermit;

  public Bulkhead(int maxRunning, int maxQueued) {
    this.maxRunning = maxRunning;
    this.maxQueued = maxQueued;
  }

  public final class CacheLimit {
    private final int cacheMaxRunning;
    private final int cacheMaxQueued;
    private int cacheRunning;
    private int cacheRunningWithoutConnection;
    private int cacheQueued;
    private boolean cacheHasReservedPermit;

    private CacheLimit(int maxRunning, int maxQueued) {
      this.cacheMaxRunning = maxRunning;
      this.cacheMaxQueued = maxQueued;
    }

    public boolean hasProcessLimit() {
      return maxRunning != NO_LIMIT;
    }

    public boolean isLimited() {
      return maxRunning != NO_LIMIT || cacheMaxRunning != NO_LIMIT;
    }

    /**
     * Reserves one permit for loads that have a database connection, both in this cache's limit and
     * in the process-wide limit. A limit of 1 reserves nothing.
     */
    public void reservePermit() {
      synchronized (lock) {
        hasReservedPermit = maxRunning > 1;
        cacheHasReservedPermit = cacheMaxRunning > 1;
      }
    }

    private boolean canAdmit(Ticket ticket) {
      boolean onlyReserve =
          (hasReservedPermit && runningWithoutConnection >= maxRunning - 1)
              || (cacheHasReservedPermit && cacheRunningWithoutConnection >= cacheMaxRunning - 1);
      return running < maxRunning
          && cacheRunning < cacheMaxRunning
          && (ticket.hasDbConnection || !onlyReserve);
    }

    public @Nullable Ticket enter(Runnable onAdmitted) {
      return enter(false, onAdmitted);
    }

    /**
     * Requests a permit.
     *
     * @param onAdmitted runs when a queued request gets its permit, possibly before this method
     *     returns
     * @return a ticket that the caller must give back, or null if the queue is full
     */
    public @Nullable Ticket enter(boolean hasDbConnection, Runnable onAdmitted) {
      Ticket ticket = new Ticket(this, onAdmitted);
      ticket.hasDbConnection = hasDbConnection;
      if (!isLimited()) {
        ticket.state = State.UNCOUNTED;
        return ticket;
      }
      synchronized (lock) {
        if (canAdmit(ticket)) {
          ticket.admit();
        } else if (queue.size() < maxQueued && cacheQueued < cacheMaxQueued) {
          ticket.state = State.QUEUED;
          cacheQueued++;
          queue.add(ticket);
        } else {
          return null;
        }
      }
      return ticket;
    }

    /** Admits a nested or bulk load without a permit, because queueing it could deadlock. */
    public Ticket enterUncounted() {
      Ticket ticket = new Ticket(this, () -> {});
      ticket.state = State.UNCOUNTED;
      return ticket;
    }
  }

  private enum State {
    QUEUED,
    ADMITTED,
    UNCOUNTED,
    RELEASED
  }

  /** A request for a permit, either granted or queued. */
  public final class Ticket {
    private final CacheLimit partition;
    private final Runnable onAdmitted;
    private volatile State state = State.RELEASED;
    private boolean hasDbConnection;

    private Ticket(CacheLimit partition, Runnable onAdmitted) {
      this.partition = partition;
      this.onAdmitted = onAdmitted;
    }

    private void admit() {
      state = State.ADMITTED;
      adjustRunning(1);
    }

    private void adjustRunning(int change) {
      running += change;
      partition.cacheRunning += change;
      if (!hasDbConnection) {
        runningWithoutConnection += change;
        partition.cacheRunningWithoutConnection += change;
      }
    }

    /** Lets a queued load use the permit that is reserved for loads with a database connection. */
    public void markHasDbConnection() {
      List<Ticket> next = List.of();
      synchronized (lock) {
        if (state == State.QUEUED) {
          hasDbConnection = true;
          next = admitNext();
        }
      }
      next.forEach(ticket -> ticket.onAdmitted.run());
    }

    public boolean isAdmitted() {
      State now = state;
      return now == State.ADMITTED || now == State.UNCOUNTED;
    }

    /** Returns the permit or leaves the queue. Idempotent. */
    public void leave() {
      if (state == State.UNCOUNTED) {
        return;
      }
      List<Ticket> next = List.of();
      synchronized (lock) {
        if (state == State.ADMITTED) {
          adjustRunning(-1);
          next = admitNext();
        } else if (state == State.QUEUED) {
          partition.cacheQueued--;
          queue.remove(this);
        }
        state = State.RELEASED;
      }
      next.forEach(ticket -> ticket.onAdmitted.run());
    }
  }

  private List<Ticket> admitNext() {
    List<Ticket> admitted = new ArrayList<>();
    Iterator<Ticket> waiting = queue.iterator();
    while (waiting.hasNext() && running < maxRunning) {
      Ticket ticket = waiting.next();
      if (ticket.partition.canAdmit(ticket)) {
        waiting.remove();
        ticket.partition.cacheQueued--;
        ticket.admit();
        admitted.add(ticket);
      }
    }
    return admitted;
  }

  public CacheLimit partition(int maxRunning, int maxQueued) {
    return new CacheLimit(maxRunning, maxQueued);
  }

  /**
   * Runs a task on the executor once a permit is free. The task receives a {@code Runnable} that it
   * must call to release the permit. Returns false if the queue is full.
   */
  public boolean submit(EngineContext engine, Consumer<Runnable> task) {
    CompletableFuture<Ticket> issued = new CompletableFuture<>();
    AtomicBoolean started = new AtomicBoolean();
    Runnable start =
        () -> {
          if (started.compareAndSet(false, true)) {
            var _ = issued.thenAccept(ticket -> engine.execute(() -> task.accept(ticket::leave)));
          }
        };
    Ticket ticket = partition(NO_LIMIT, NO_LIMIT).enter(start);
    if (ticket == null) {
      return false;
    }
    issued.complete(ticket);
    if (ticket.isAdmitted()) {
      start.run();
    }
    return true;
  }
}
