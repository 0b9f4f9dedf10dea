/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.SilenceTracker;
import dev.paddock.spi.Environment;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.protocol.CommandType;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends, queues or rejects commands, depending on the state of their connection. Thread-safe. */
final class CommandGate implements RedisConnectionStateListener, RedisCall.Owner {
  /*
   * UP            Up to MAX_IN_FLIGHT commands go to Lettuce, and the rest queue here in order.
   *               This keeps the event loop free to read replies during a burst.
   * RECONNECTING  The connection was lost. Commands queue here, so a brief disconnect fails no
   *               read. This grace period lasts for one command timeout from the loss, so a
   *               caller waits at most once during an outage.
   * DOWN          The grace period is over. Commands fail immediately until the next connect.
   * CLOSED        The final state.
   *
   * The queue replaces Lettuce's buffer, which would keep commands and their values for the whole
   * outage, and then send them even if their callers have given up. A command that fails in the
   * queue was never sent, and callers may rely on that (StoreException.mayHaveHappened).
   *
   * Lettuce resends the commands that it already had when the connection broke. That is safe: a
   * GET only reads, and every script may run twice or late, because the scripts check the owner,
   * the notAfter deadline or the epoch.
   *
   * The number of unanswered commands is bounded, whether they are here or in Lettuce. Otherwise, a
   * server that reads but never answers would exhaust the memory.
   *
   * Calls into Lettuce and completions run outside the lock, because they call back into this gate.
   */
  static final int MAX_IN_FLIGHT = 8_192;

  private enum State {
    UP,
    RECONNECTING,
    DOWN,
    CLOSED
  }

  private final Environment environment;
  private final String address;
  private final Redactor redactor;
  private final long reconnectGraceNanos;
  private final int maxPending;
  private final Consumer<RedisCall<?>> dispatcher;
  private final Runnable onReconnectNeeded;

  /**
   * Identifies one connection. A reconnect creates a new ID, because the same address may then lead
   * to a server with another clock. IDs are compared by identity, to keep each read's lookup cheap.
   */
  private static final class ConnectionId {
    private final String address;
    private final long connectionNumber;

    ConnectionId(String address, long connectionNumber) {
      this.address = address;
      this.connectionNumber = connectionNumber;
    }

    @Override
    public String toString() {
      return address + ", connection " + connectionNumber;
    }
  }

  private final AtomicInteger pendingCount = new AtomicInteger();
  private final Object lock = new Object();
  private volatile State state = State.UP;
  private Deque<RedisCall<?>> backlog = new ArrayDeque<>(); // guarded by lock
  private Environment.@Nullable Timer reconnectGraceTimer; // guarded by lock
  private long disconnectCount; // guarded by lock
  private boolean drainScheduled; // guarded by lock
  private boolean stallCheckScheduled; // guarded by lock
  private volatile boolean hasBacklog; // written under lock
  private final SilenceTracker silenceTracker;
  private volatile String lastErrorSuffix = "";
  private volatile ConnectionId connectionId;

  /**
   * Creates a gate in the state UP.
   *
   * @param maxPending the maximum number of unanswered commands
   * @param dispatcher hands a command to Lettuce
   * @param onReconnectNeeded runs when an error reply means that the connection should be replaced
   */
  CommandGate(
      Environment environment,
      String address,
      Redactor redactor,
      long reconnectGraceNanos,
      int maxPending,
      Consumer<RedisCall<?>> dispatcher,
      Runnable onReconnectNeeded) {
    this.environment = environment;
    this.address = address;
    this.redactor = redactor;
    this.reconnectGraceNanos = reconnectGraceNanos;
    this.maxPending = maxPending;
    this.dispatcher = dispatcher;
    this.onReconnectNeeded = onReconnectNeeded;
    this.connectionId = new ConnectionId(address, 1);
    this.silenceTracker =
        new SilenceTracker(
            environment, reconnectGraceNanos, () -> Math.min(pendingCount.get(), MAX_IN_FLIGHT));
  }

  <T> RedisCall<T> send(RedisCall<T> call) {
    if (call.getType() == CommandType.MGET) {
      silenceTracker.allowTimeForMget(call.getArgs().count(), call);
    }
    int pending = pendingCount.incrementAndGet();
    if (pending > maxPending) {
      failUnsent(call, maxPending + " commands are already waiting for a reply");
    } else if (state == State.UP && !hasBacklog && pending <= MAX_IN_FLIGHT) {
      dispatch(call);
    } else {
      queueOrReject(call);
    }
    return call;
  }

  private void queueOrReject(RedisCall<?> call) {
    State now;
    synchronized (lock) {
      now = state;
      if (now == State.RECONNECTING || now == State.UP) {
        backlog.add(call);
        hasBacklog = true;
        scheduleBacklogTasks();
      }
    }
    switch (now) {
      case UP, RECONNECTING -> {}
      case DOWN -> failUnsent(call, "the connection is down; still reconnecting" + lastErrorSuffix);
      case CLOSED -> failUnsent(call, "the connection was closed");
    }
  }

  /**
   * Schedules {@link #drainBacklog} and {@link #failBacklogIfStalled}; the caller must hold the
   * lock. Draining directly could reorder commands. If the current thread is Netty's event loop,
   * its writes overtake the writes that other threads have already submitted.
   */
  private void scheduleBacklogTasks() {
    if (state != State.UP || backlog.isEmpty()) {
      return;
    }
    if (!drainScheduled && pendingCount.get() - backlog.size() <= MAX_IN_FLIGHT / 2) {
      drainScheduled = schedule(this::drainBacklog, 0) != null;
    }
    if (!stallCheckScheduled) {
      scheduleStallCheck(false);
    }
  }

  private void drainBacklog() {
    List<RedisCall<?>> batch = new ArrayList<>();
    synchronized (lock) {
      while (state == State.UP
          && !backlog.isEmpty()
          && pendingCount.get() - backlog.size() < MAX_IN_FLIGHT) {
        batch.add(backlog.remove());
      }
    }
    batch.forEach(this::dispatch);
    synchronized (lock) {
      drainScheduled = false;
      hasBacklog = !backlog.isEmpty();
      scheduleBacklogTasks();
    }
  }

  private void scheduleStallCheck(boolean wasSilent) {
    stallCheckScheduled =
        schedule(() -> failBacklogIfStalled(wasSilent), reconnectGraceNanos) != null;
  }

  /**
   * If two checks in a row find the server silent, fails the queued commands. One check is not
   * enough, because a pause of this JVM also makes the server look silent.
   */
  private void failBacklogIfStalled(boolean wasSilent) {
    Deque<RedisCall<?>> stalled;
    synchronized (lock) {
      stallCheckScheduled = false;
      if (state != State.UP || backlog.isEmpty()) {
        return;
      }
      boolean silent = silentNanos() >= reconnectGraceNanos;
      if (!silent || !wasSilent) {
        scheduleStallCheck(silent);
        return;
      }
      stalled = transitionAndTakeBacklog(State.UP);
    }
    // DeadConnectionCloser checks the connection only on a write. Send one of the commands to
    // trigger that check, or the dead connection would stay open.
    dispatch(stalled.remove());
    stalled.forEach(call -> failUnsent(call, "the server has stopped answering"));
  }

  @Override
  public void onReplyBytesReceived() {
    silenceTracker.recordProgress();
  }

  @Override
  public void onReply(@Nullable Object reply) {
    silenceTracker.recordReplySize(reply);
  }

  long silentNanos() {
    return silenceTracker.silentNanos();
  }

  boolean isClosed() {
    return state == State.CLOSED;
  }

  private void dispatch(RedisCall<?> call) {
    try {
      dispatcher.accept(call);
    } catch (RuntimeException e) {
      call.completeExceptionally(e);
    }
  }

  private void failUnsent(RedisCall<?> call, String why) {
    call.completeExceptionally(
        StoreFailures.noEffect("not sent to Redis at " + address + ": " + why));
  }

  @Override
  public void onRedisConnected(RedisChannelHandler<?, ?> connection, SocketAddress socketAddress) {
    onConnected();
  }

  @Override
  public void onRedisDisconnected(RedisChannelHandler<?, ?> connection) {
    onDisconnected();
  }

  void onConnected() {
    // Lettuce reports connects one at a time, so this increment cannot race.
    connectionId = new ConnectionId(address, connectionId.connectionNumber + 1);
    lastErrorSuffix = "";
    synchronized (lock) {
      backlog = transitionAndTakeBacklog(State.UP);
    }
    drainBacklog();
  }

  /** If the gate is UP, starts the grace period. Calls after a failed reconnect do nothing. */
  void onDisconnected() {
    synchronized (lock) {
      if (state == State.UP) {
        state = State.RECONNECTING;
        long disconnect = ++disconnectCount;
        reconnectGraceTimer = schedule(() -> endGracePeriod(disconnect), reconnectGraceNanos);
      }
    }
  }

  private Environment.@Nullable Timer schedule(Runnable task, long delayNanos) {
    try {
      return environment.schedule(task, delayNanos);
    } catch (RejectedExecutionException e) {
      // Drop the task. The scheduler has been shut down, so this gate is closing or unused.
      return null;
    }
  }

  private void endGracePeriod(long disconnect) {
    Deque<RedisCall<?>> late;
    synchronized (lock) {
      // Ignore a timer from an earlier disconnect that was not cancelled in time.
      if (state != State.RECONNECTING || disconnect != disconnectCount) {
        return;
      }
      late = transitionAndTakeBacklog(State.DOWN);
    }
    for (RedisCall<?> call : late) {
      failUnsent(call, "the connection is lost, and did not come back in time");
    }
  }

  /** Records why the server is unreachable, and fails any commands that await a reconnect. */
  void markUnreachable(String why) {
    Deque<RedisCall<?>> queued;
    lastErrorSuffix = ". Last error: " + why;
    synchronized (lock) {
      if (state != State.RECONNECTING) {
        return;
      }
      queued = transitionAndTakeBacklog(State.DOWN);
    }
    for (RedisCall<?> call : queued) {
      failUnsent(call, why);
    }
  }

  void close() {
    for (RedisCall<?> call : transitionAndTakeBacklog(State.CLOSED)) {
      failUnsent(call, "the connection was closed");
    }
  }

  private Deque<RedisCall<?>> transitionAndTakeBacklog(State next) {
    synchronized (lock) {
      if (state != State.CLOSED) {
        state = next;
      }
      if (reconnectGraceTimer != null) {
        reconnectGraceTimer.cancel();
        reconnectGraceTimer = null;
      }
      Deque<RedisCall<?>> left = backlog;
      backlog = new ArrayDeque<>();
      return left;
    }
  }

  Object connectionId() {
    return connectionId;
  }

  boolean isUp() {
    return state == State.UP;
  }

  boolean isReconnecting() {
    return state == State.RECONNECTING;
  }

  /** Returns the number of commands that are queued or await a reply. */
  int pendingCount() {
    return pendingCount.get();
  }

  @Override
  public void onCallEnded() {
    pendingCount.decrementAndGet();
    if (hasBacklog) {
      synchronized (lock) {
        scheduleBacklogTasks();
      }
    }
  }

  /** Returns an owner for calls that bypass this gate's queue and pending count. */
  RedisCall.Owner newUntrackedOwner() {
    return new RedisCall.Owner() {
      @Override
      public void onCallEnded() {}

      @Override
      public StoreException noReplyException(Throwable cause, boolean mayHaveHappened) {
        return CommandGate.this.noReplyException(cause, mayHaveHappened);
      }
    };
  }

  @Override
  public void onReconnectNeeded() {
    onReconnectNeeded.run();
  }

  @Override
  public StoreException noReplyException(Throwable cause, boolean mayHaveHappened) {
    String what =
        mayHaveHappened
            ? "no answer from Redis at " + address + ", the command may have been executed: "
            : "not sent to Redis at " + address + ": ";
    return new StoreException(
        what + redactor.redactedSummary(cause),
        redactor.nullIfContainsPassword(cause),
        mayHaveHappened);
  }
}
