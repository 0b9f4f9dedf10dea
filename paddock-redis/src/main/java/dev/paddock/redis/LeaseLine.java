/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.ShortLock;
import java.util.HexFormat;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/** Receives a lock's release notifications, and wakes this process when it is next in the queue. */
final class LeaseLine implements HintSubscription {
  /*
   * A release publishes the queue of waiting processes. The first one requests the lock right away.
   * It may have died or given up, so the others try too if no further notification arrives. Their
   * delay grows with their position. A process that is not in the queue waits as if it were last,
   * and further notifications do not restart its delay, since it is not moving up.
   *
   * A woken process sends the rest of the queue with its next request. The server stores it in the
   * new lease, even if another process has won. If the queue is lost with a process or a request,
   * later requests rebuild it.
   */
  static final int PLACE = 9;

  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int STEPS_MAX = 25;
  private static final Environment.Timer NO_TIMER = () -> {};

  private final Environment environment;
  private final String place;
  private final Runnable onHint;
  private final Consumer<LeaseLine> onClose;
  private final HintSubscription subscription;

  private final ShortLock lock = new ShortLock();

  // Guarded by the lock. Both hold the queue from this process onward: one for the next request,
  // and one that is appended to it when the delay ends.
  private String turn = "";
  private String later = "";
  private boolean due;
  private long dueNanos;
  private Environment.Timer timer = NO_TIMER;
  private boolean closed;

  /**
   * Subscribes to the lock's channel.
   *
   * @param place this process's entry in the queue
   * @param onHint runs when this process should request the lock
   * @param subscribe subscribes the given consumer to the channel
   */
  LeaseLine(
      Environment environment,
      String place,
      Runnable onHint,
      Consumer<LeaseLine> onClose,
      Function<Consumer<byte[]>, HintSubscription> subscribe) {
    this.environment = environment;
    this.place = place;
    this.onHint = onHint;
    this.onClose = onClose;
    this.subscription = subscribe.apply(this::heard);
  }

  /** Creates a random queue entry that identifies this process. Collisions are very unlikely. */
  static String newPlace(Environment environment) {
    return HexFormat.of().toHexDigits((int) environment.randomLong()) + ",";
  }

  private void heard(byte[] message) {
    String line = new String(message, ISO_8859_1);
    int at = line.indexOf(place);
    lock.lock();
    try {
      if (closed) {
        return;
      }
      if (at == 0) {
        // Processes from an earlier queue that was not sent yet stay in front.
        turn = joined(turn, line);
        later = "";
        due = false;
      } else {
        later = at < 0 ? "" : line.substring(at);
        if (at > 0 || !due) {
          int steps = (at < 0 ? line.length() : at) / PLACE;
          dueNanos = environment.nanoTime() + STEP_NANOS * Math.max(1, Math.min(steps, STEPS_MAX));
          due = true;
          arm();
        }
        return;
      }
    } finally {
      lock.unlock();
    }
    onHint.run();
  }

  /** Appends one queue to another, skipping duplicates. */
  private static String joined(String front, String behind) {
    StringBuilder line = new StringBuilder(front);
    for (int i = 0; i + PLACE <= behind.length(); i += PLACE) {
      String one = behind.substring(i, i + PLACE);
      if (line.indexOf(one) < 0) {
        line.append(one);
      }
    }
    return line.toString();
  }

  /** Starts the timer unless it is running. It rechecks the due time when it fires. */
  private void arm() {
    if (timer == NO_TIMER) {
      try {
        timer = environment.schedule(this::tick, dueNanos - environment.nanoTime());
      } catch (RejectedExecutionException e) {
        // The timer is shut down, so no waiters are left.
        due = false;
      }
    }
  }

  private void tick() {
    lock.lock();
    try {
      timer = NO_TIMER;
      if (closed || !due) {
        return;
      }
      if (dueNanos - environment.nanoTime() > 0) {
        arm();
        return;
      }
      due = false;
      turn = joined(turn, later);
      later = "";
    } finally {
      lock.unlock();
    }
    onHint.run();
  }

  /** Removes and returns the queue to send with a request. Empty unless this process was woken. */
  String takeTurn() {
    lock.lock();
    try {
      String mine = turn;
      turn = "";
      return mine;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public CompletionStage<Boolean> ready() {
    return subscription.ready();
  }

  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      timer.cancel();
      timer = NO_TIMER;
    } finally {
      lock.unlock();
    }
    subscription.close();
    onClose.accept(this);
  }
}
