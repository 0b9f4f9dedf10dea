/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.near;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.paddock.internal.async.Backoff;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spi.Environment;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.redis.KeyTracker;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Checks regularly that client tracking still works, by sending a test write (an <em>echo</em>) and
 * waiting for Redis to report it. Cache reads trigger the echoes, so an idle application sends
 * none. Only one echo runs at a time. If the {@link TrackingSession} has ended, the next echo opens
 * a new one.
 */
final class EchoLoop {
  private static final Log log = Logs.of(NearCaches.class);
  private static final long ECHO_INTERVAL_NANOS = MILLISECONDS.toNanos(250);
  private static final long NEVER_NANOS = Long.MAX_VALUE / 2;

  private final Supplier<KeyTracker> trackers;
  private final Environment environment;
  private final Consumer<KeyRange> dropCopies;
  private final BooleanSupplier stopped;
  private final AtomicLong nextEchoNanos;
  private volatile @Nullable TrackingSession session;
  private volatile @Nullable String failureMessage;

  /** The delay before a new session. Only the running echo uses it. */
  private final Backoff backoff = new Backoff(2 * ECHO_INTERVAL_NANOS, SECONDS.toNanos(30));

  EchoLoop(
      Supplier<KeyTracker> trackers,
      Environment environment,
      Consumer<KeyRange> dropCopies,
      BooleanSupplier stopped) {
    this.trackers = trackers;
    this.environment = environment;
    this.dropCopies = dropCopies;
    this.stopped = stopped;
    this.nextEchoNanos = new AtomicLong(environment.nanoTime());
  }

  /** Returns the latest session, and starts an echo in the background if one is due. */
  @Nullable TrackingSession session(long now) {
    long due = nextEchoNanos.get();
    if (now - due >= 0
        && !stopped.getAsBoolean()
        && nextEchoNanos.compareAndSet(due, now + NEVER_NANOS)) {
      // Leave the caller's thread, on which FactoryRoute might send the echo's commands.
      environment.schedule(this::echo, 0);
    }
    return session;
  }

  private void echo() {
    long startNanos = environment.nanoTime();
    TrackingSession last = session;
    TrackingSession used =
        last != null && !last.hasEnded()
            ? last
            : new TrackingSession(trackers.get(), environment, dropCopies);
    session = used;
    endSessionIfStopped();
    CompletableFuture<?> opened = used.equals(last) ? completedFuture(true) : used.open();
    var _ =
        opened
            .thenCompose(open -> used.echo())
            .whenComplete((reported, failure) ->
                nextEchoNanos.set(failure == null ? onEcho(startNanos) : onFailure(used, failure)));
  }

  /** Returns when the next echo is due. */
  private long onEcho(long startNanos) {
    backoff.reset();
    if (failureMessage != null) {
      failureMessage = null;
      log.info("Near caches work again.");
    }
    return startNanos + ECHO_INTERVAL_NANOS;
  }

  /** Returns when a new session may open. */
  private long onFailure(TrackingSession failed, Throwable failure) {
    failed.end("an echo failed");
    if (failureMessage == null && !stopped.getAsBoolean()) {
      failureMessage = Logs.escape(NestedExceptionUtils.getMostSpecificCause(failure).getMessage());
      log.warn(
          "Near caches are paused, and all reads go to Redis: "
              + failureMessage
              + ". If this server cannot track keys, set "
              + NearCaches.untrackedAdvice("paddock.caches.<name>.near-tracking"));
    }
    return environment.nanoTime() + backoff.nextJitteredNanos(environment.randomLong());
  }

  @Nullable String whyPaused() {
    TrackingSession last = session;
    long now = environment.nanoTime();
    boolean echoIsRunning = nextEchoNanos.get() - now > NEVER_NANOS / 2;
    boolean overdue = echoIsRunning && last != null && !last.isCurrent(now);
    return overdue ? "Redis has not answered a test write in the last second" : failureMessage;
  }

  void endSessionIfStopped() {
    TrackingSession open = session;
    if (open != null && stopped.getAsBoolean()) {
      open.end("the application is stopping");
    }
  }
}
