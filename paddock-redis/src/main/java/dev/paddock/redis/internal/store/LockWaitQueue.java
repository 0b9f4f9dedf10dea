/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import java.util.HexFormat;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/** Wakes this process when a lock is released, after a delay that depends on its queue position. */
final class LockWaitQueue implements HintSubscription {
  /*
   * A release publishes the queue of waiting processes, and the first process requests the lock
   * right away. That process may have died or given up, so the others try too, after a delay that
   * grows with their position. Each new notification restarts their delays. A process that is not
   * in the queue waits as if it were last. It is not moving up, so its delay is not restarted.
   *
   * A woken process sends the rest of the queue with its next request. The server stores that queue
   * in the new lease, even if another process has won the lock. If a crash or a lost request drops
   * the queue, later requests rebuild the queue.
   */
  static final int WAITER_ID_LENGTH = 9;

  private static final long DELAY_PER_POSITION_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int MAX_DELAY_POSITIONS = 25;
  private static final Environment.Timer NO_TIMER = () -> {};

  private final Environment environment;
  private final String ownWaiterId;
  private final Runnable wakeUp;
  private final Consumer<LockWaitQueue> onClose;
  private final HintSubscription subscription;

  private final Object lock = new Object();

  // These fields are guarded by the lock. Both strings list this process and the waiters behind it.
  // When the wake-up delay ends, waitersToSendLater is appended to waitersToSend for the next
  // acquire.
  private String waitersToSend = "";
  private String waitersToSendLater = "";
  private boolean wakeUpPending;
  private long wakeUpAtNanos;
  private Environment.Timer wakeUpTimer = NO_TIMER;
  private boolean closed;

  /** Subscribes to the lock's channel, and runs {@code wakeUp} when it is time to try the lock. */
  LockWaitQueue(
      Environment environment,
      String ownWaiterId,
      Runnable wakeUp,
      Consumer<LockWaitQueue> onClose,
      Function<Consumer<byte[]>, HintSubscription> subscribe) {
    this.environment = environment;
    this.ownWaiterId = ownWaiterId;
    this.wakeUp = wakeUp;
    this.onClose = onClose;
    this.subscription = subscribe.apply(this::onMessage);
  }

  /** Returns a random ID for this process. It ends in a comma, which separates IDs in a queue. */
  static String newWaiterId(Environment environment) {
    return HexFormat.of().toHexDigits((int) environment.randomLong()) + ",";
  }

  private void onMessage(byte[] message) {
    String queue = new String(message, ISO_8859_1);
    int at = queue.indexOf(ownWaiterId);
    synchronized (lock) {
      if (closed) {
        return;
      }
      if (at == 0) {
        // This process is first, so wake it now. Newly reported waiters go behind the known ones.
        waitersToSend = appendDistinct(waitersToSend, queue);
        waitersToSendLater = "";
        wakeUpPending = false;
      } else {
        waitersToSendLater = at < 0 ? "" : queue.substring(at);
        if (at > 0 || !wakeUpPending) {
          int steps = (at < 0 ? queue.length() : at) / WAITER_ID_LENGTH;
          wakeUpAtNanos =
              environment.nanoTime()
                  + DELAY_PER_POSITION_NANOS * Math.max(1, Math.min(steps, MAX_DELAY_POSITIONS));
          wakeUpPending = true;
          startTimer();
        }
        return;
      }
    }
    wakeUp.run();
  }

  private static String appendDistinct(String front, String behind) {
    StringBuilder queue = new StringBuilder(front);
    for (int i = 0; i + WAITER_ID_LENGTH <= behind.length(); i += WAITER_ID_LENGTH) {
      String one = behind.substring(i, i + WAITER_ID_LENGTH);
      if (queue.indexOf(one) < 0) {
        queue.append(one);
      }
    }
    return queue.toString();
  }

  /** Starts the timer unless it is running. If the timer fires too early, onTimer restarts it. */
  private void startTimer() {
    if (wakeUpTimer.equals(NO_TIMER)) {
      try {
        wakeUpTimer = environment.schedule(this::onTimer, wakeUpAtNanos - environment.nanoTime());
      } catch (RejectedExecutionException e) {
        // Drop the wake-up. The scheduler has been shut down, so no waiters are left.
        wakeUpPending = false;
      }
    }
  }

  private void onTimer() {
    synchronized (lock) {
      wakeUpTimer = NO_TIMER;
      if (closed || !wakeUpPending) {
        return;
      }
      if (wakeUpAtNanos - environment.nanoTime() > 0) {
        startTimer();
        return;
      }
      wakeUpPending = false;
      waitersToSend = appendDistinct(waitersToSend, waitersToSendLater);
      waitersToSendLater = "";
    }
    wakeUp.run();
  }

  /**
   * Removes and returns the list of waiting processes, which the next acquire passes back to Redis.
   * The list is empty unless a release has woken this process.
   */
  String takeWaitersToSend() {
    synchronized (lock) {
      String mine = waitersToSend;
      waitersToSend = "";
      return mine;
    }
  }

  @Override
  public CompletionStage<Boolean> ready() {
    return subscription.ready();
  }

  @Override
  public void close() {
    synchronized (lock) {
      closed = true;
      wakeUpTimer.cancel();
      wakeUpTimer = NO_TIMER;
    }
    subscription.close();
    onClose.accept(this);
  }
}
