/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.engine;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.paddock.internal.async.Backoff;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.spi.Environment;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.connection.KeyTracker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * The near caches of one connection factory's adopted caches. They follow four rules:
 *
 * <ol>
 *   <li>A hit asks Redis to watch its key, and the bytes of a later hit are kept as a copy. See
 *       {@link NearCopies}.
 *   <li>A copy ends when Redis reports a change, when this instance's write of the key ends, or
 *       when its time is up. See {@link #drop}.
 *   <li>Copies are served only while an echo is less than a second old. This is the only rule for
 *       faults. See {@link TrackingSession}.
 *   <li>Callers that could make an old value last always read Redis. See {@code NearRead}.
 * </ol>
 *
 * <p>This class starts the echoes, one at a time and only while reads come. It opens a new session
 * if the last one has ended. No method blocks.
 */
public final class NearCaches {
  private static final Log log = Logs.of(NearCaches.class);
  private static final long ECHO_INTERVAL_NANOS = MILLISECONDS.toNanos(250);
  private static final long NEVER_NANOS = Long.MAX_VALUE / 2;
  private static final long SWEEP_INTERVAL_NANOS = SECONDS.toNanos(1);

  /** What is left of the 5% of the heap that all copies in this JVM share. */
  static final AtomicLong FREE_HEAP_BYTES = new AtomicLong(Runtime.getRuntime().maxMemory() / 20);

  private final Supplier<KeyTracker> trackers;
  private final Environment environment;
  private final AtomicLong freeBytes;
  private final List<NearCopies> caches = new CopyOnWriteArrayList<>();
  private final AtomicLong nextEchoNanos;
  private volatile @Nullable TrackingSession session;
  private volatile boolean paused;
  private volatile boolean closed;

  // Only the running echo uses these three fields.
  private final Backoff backoff = new Backoff(2 * ECHO_INTERVAL_NANOS, SECONDS.toNanos(30));
  private long nextSweepNanos;
  private boolean failing;

  NearCaches(Supplier<KeyTracker> trackers, Environment environment, AtomicLong freeBytes) {
    this.trackers = trackers;
    this.environment = environment;
    this.freeBytes = freeBytes;
    this.nextEchoNanos = new AtomicLong(environment.nanoTime());
    this.nextSweepNanos = environment.nanoTime();
  }

  NearCopies add(String cache, long maxEntries, Duration timeToLive) {
    NearCopies copies =
        new NearCopies(cache, maxEntries, timeToLive, this::session, environment, freeBytes);
    caches.add(copies);
    return copies;
  }

  /**
   * Drops the copies of changed keys from all caches, because caches can share keys. This instance
   * calls it when one of its own writes ends, because Redis's report can come after the next read.
   */
  public void drop(KeyRange range) {
    for (NearCopies copies : caches) {
      copies.drop(range);
    }
  }

  public void drop(byte[] key) {
    if (!caches.isEmpty()) {
      drop(KeyRange.key(key));
    }
  }

  void dropCache(String cache) {
    caches.stream().filter(each -> each.isFor(cache)).forEach(each -> each.drop(KeyRange.ALL));
  }

  /**
   * Suspends the near caches that a cache-aside's write may concern, if Paddock cannot see when
   * that write ends. Dropping the copy would not do, because another caller could copy the old
   * value again before the write reaches Redis.
   */
  public void suspendForUnseenWrite(String cacheAside, List<KeyRange> ranges) {
    for (NearCopies copies : caches) {
      if (copies.isFor(cacheAside) || ranges.stream().anyMatch(copies::drop)) {
        copies.suspend();
      }
    }
  }

  /** Returns the latest session, and starts an echo in the background if one is due. */
  private @Nullable TrackingSession session() {
    long now = environment.nanoTime();
    long due = nextEchoNanos.get();
    if (now - due >= 0
        && !paused
        && !closed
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
            : new TrackingSession(trackers.get(), environment, this::drop);
    session = used;
    endSessionIfStopped();
    CompletableFuture<?> opened = used.equals(last) ? completedFuture(true) : used.open();
    var unused =
        opened
            .thenCompose(open -> used.echo())
            .whenComplete(
                (reported, failure) ->
                    nextEchoNanos.set(
                        failure == null ? onEcho(startNanos) : onFailure(used, failure)));
  }

  /** Returns when the next echo is due. */
  private long onEcho(long startNanos) {
    backoff.reset();
    if (failing) {
      failing = false;
      log.info("Near caches work again.");
    }
    if (startNanos - nextSweepNanos >= 0 && !closed) {
      nextSweepNanos = startNanos + SWEEP_INTERVAL_NANOS;
      environment.executor().execute(() -> caches.forEach(NearCopies::dropExpired));
    }
    return startNanos + ECHO_INTERVAL_NANOS;
  }

  /** Returns when a new session may open. */
  private long onFailure(TrackingSession failed, Throwable failure) {
    failed.end("an echo failed");
    if (!failing && !paused && !closed) {
      failing = true;
      log.warn(
          "Near caches are paused, and all reads go to Redis: "
              + Logs.escape(NestedExceptionUtils.getMostSpecificCause(failure).getMessage()));
    }
    return environment.nanoTime() + backoff.nextJitteredNanos(environment.randomLong());
  }

  /** Gives up the connection while the application is stopped, as a JVM checkpoint requires. */
  void setPaused(boolean pause) {
    paused = pause;
    endSessionIfStopped();
  }

  void close() {
    closed = true;
    endSessionIfStopped();
  }

  private void endSessionIfStopped() {
    TrackingSession open = session;
    if (open != null && (paused || closed)) {
      open.end("the application is stopping");
    }
  }
}
