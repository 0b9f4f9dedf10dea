/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.limit;

import dev.paddock.internal.store.EngineContext;
import dev.paddock.spi.ShortLock;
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
 * without a permit wait in a bounded FIFO queue, where those of a cache at its own limit are
 * skipped. Thread-safe.
 */
public final class LoadGate {
  public static final int NO_LIMIT = Integer.MAX_VALUE;

  private final int most;
  private final int mostQueued;
  private final ShortLock lock = new ShortLock();
  private final ArrayDeque<Ticket> line = new ArrayDeque<>();
  private int running;
  private int runningUnconnected;
  private boolean reserves;

  public LoadGate(int most, int mostQueued) {
    this.most = most;
    this.mostQueued = mostQueued;
  }

  /** The limits of one cache. */
  public final class Room {
    private final int mostHere;
    private final int mostQueuedHere;
    private int runningHere;
    private int unconnectedHere;
    private int queuedHere;
    private boolean reservesHere;

    private Room(int most, int mostQueued) {
      this.mostHere = most;
      this.mostQueuedHere = mostQueued;
    }

    /** Returns whether the process has a limit over all caches. */
    public boolean hasProcessLimit() {
      return most != NO_LIMIT;
    }

    /** Returns whether the cache or the process has a limit. */
    public boolean isLimited() {
      return most != NO_LIMIT || mostHere != NO_LIMIT;
    }

    /** Reserves a permit of the cache and the process for loads that have a database connection. */
    public void reserve() {
      lock.lock();
      try {
        reserves = most > 1;
        reservesHere = mostHere > 1;
      } finally {
        lock.unlock();
      }
    }

    private boolean hasPlace(Ticket ticket) {
      boolean onlyReserve =
          (reserves && runningUnconnected >= most - 1)
              || (reservesHere && unconnectedHere >= mostHere - 1);
      return running < most && runningHere < mostHere && (ticket.connected || !onlyReserve);
    }

    /** Requests a permit for a load that has no database connection. */
    public @Nullable Ticket enter(Runnable onPlace) {
      return enter(false, onPlace);
    }

    /**
     * Requests a permit.
     *
     * @param onPlace runs when a queued request gets its permit, possibly before this method
     *     returns
     * @return a ticket that the caller must give back, or null if the queue is full
     */
    public @Nullable Ticket enter(boolean connected, Runnable onPlace) {
      Ticket ticket = new Ticket(this, onPlace);
      ticket.connected = connected;
      if (!isLimited()) {
        ticket.state = State.FREE;
        return ticket;
      }
      lock.lock();
      try {
        if (hasPlace(ticket)) {
          ticket.admit();
        } else if (line.size() < mostQueued && queuedHere < mostQueuedHere) {
          ticket.state = State.QUEUED;
          queuedHere++;
          line.add(ticket);
        } else {
          return null;
        }
      } finally {
        lock.unlock();
      }
      return ticket;
    }

    /** Admits a load without counting it, because another load is waiting for it. */
    public Ticket enterBeside() {
      Ticket ticket = new Ticket(this, () -> {});
      ticket.state = State.FREE;
      return ticket;
    }
  }

  private enum State {
    QUEUED,
    IN,
    FREE,
    OUT
  }

  /** A request for a permit, either granted or queued. */
  public final class Ticket {
    private final Room room;
    private final Runnable onPlace;
    private volatile State state = State.OUT;
    private boolean connected;

    private Ticket(Room room, Runnable onPlace) {
      this.room = room;
      this.onPlace = onPlace;
    }

    private void admit() {
      state = State.IN;
      count(1);
    }

    private void count(int change) {
      running += change;
      room.runningHere += change;
      if (!connected) {
        runningUnconnected += change;
        room.unconnectedHere += change;
      }
    }

    /** Lets a queued load use the reserved permit, because it now has a connection. */
    public void connect() {
      List<Ticket> next = List.of();
      lock.lock();
      try {
        if (state == State.QUEUED) {
          connected = true;
          next = admitNext();
        }
      } finally {
        lock.unlock();
      }
      next.forEach(ticket -> ticket.onPlace.run());
    }

    public boolean isIn() {
      State now = state;
      return now == State.IN || now == State.FREE;
    }

    /** Returns the permit or leaves the queue. Idempotent. */
    public void leave() {
      if (state == State.FREE) {
        return;
      }
      List<Ticket> next = List.of();
      lock.lock();
      try {
        if (state == State.IN) {
          count(-1);
          next = admitNext();
        } else if (state == State.QUEUED) {
          room.queuedHere--;
          line.remove(this);
        }
        state = State.OUT;
      } finally {
        lock.unlock();
      }
      next.forEach(ticket -> ticket.onPlace.run());
    }
  }

  private List<Ticket> admitNext() {
    List<Ticket> admitted = new ArrayList<>();
    Iterator<Ticket> waiting = line.iterator();
    while (waiting.hasNext() && running < most) {
      Ticket ticket = waiting.next();
      if (ticket.room.hasPlace(ticket)) {
        waiting.remove();
        ticket.room.queuedHere--;
        ticket.admit();
        admitted.add(ticket);
      }
    }
    return admitted;
  }

  public Room room(int most, int mostQueued) {
    return new Room(most, mostQueued);
  }

  /**
   * Runs a task on the executor once a permit is free. The task must run its argument to release
   * the permit. Returns false if the queue is full.
   */
  public boolean submit(EngineContext engine, Consumer<Runnable> task) {
    CompletableFuture<Ticket> issued = new CompletableFuture<>();
    AtomicBoolean started = new AtomicBoolean();
    Runnable start =
        () -> {
          if (started.compareAndSet(false, true)) {
            var unused =
                issued.thenAccept(ticket -> engine.execute(() -> task.accept(ticket::leave)));
          }
        };
    Ticket ticket = room(NO_LIMIT, NO_LIMIT).enter(start);
    if (ticket == null) {
      return false;
    }
    issued.complete(ticket);
    if (ticket.isIn()) {
      start.run();
    }
    return true;
  }
}
