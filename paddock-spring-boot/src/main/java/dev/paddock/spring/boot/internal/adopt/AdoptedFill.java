/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.Grant.Fill;
import dev.paddock.spring.boot.internal.OutboxRecorder;
import dev.paddock.spring.boot.internal.ValueCheck;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Stores the value of a granted load. The engine writes it, under the lease. */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
final class AdoptedFill extends LoadFill {
  private final AdoptedRead read;
  private final WriterBinding writer;
  private final boolean background;

  /** Whether the thread that writes the value can wait for the fill. */
  private final boolean blocking;

  /** Whether the value gets no put without a lease, which could cost a second timeout. */
  private final boolean timedOut;

  /** False if the load's transaction may have read its value before a change of the key. */
  private final CompletableFuture<Boolean> current;

  /** Call it on the thread that loads, whose check then runs beside the load. */
  AdoptedFill(
      AdoptedRead read, Grant grant, boolean background, boolean blocking, boolean timedOut) {
    super(read.cache(), grant);
    this.read = read;
    this.writer = read.writer();
    this.background = background;
    this.blocking = blocking;
    this.timedOut = timedOut;
    this.current = timedOut ? completedFuture(true) : isCurrent(read);
  }

  /** Starts the outbox's check of the value that this thread is about to load. */
  static CompletableFuture<Boolean> isCurrent(AdoptedRead read) {
    OutboxRecorder outbox = read.writer().store().outbox().recorder();
    ValueCheck check = outbox.checkOfLoad(read.cache().name(), read.cache().engine(), read.key());
    return check == null ? completedFuture(true) : check.isCurrent();
  }

  private OutboxRecorder outbox() {
    return writer.store().outbox().recorder();
  }

  void store(byte[] value, @Nullable Duration ttl) {
    boolean waits = blocking && !background;
    if (waits) {
      current.join();
    }
    CompletableFuture<Fill> filled;
    RuntimeException outage;
    try (CallerThread thread = writer.route().onCaller()) {
      filled = current.thenCompose(storable -> storable ? grant.fill(value, ttl) : refuse());
      outcome = filled;
      thread.sendUntil(() -> !waits || filled.isDone());
      outage = thread.outage();
    }
    if (outage != null) {
      throw outage;
    }
    if (waits || filled.isDone()) {
      afterFill(filled.join(), value, ttl);
      return;
    }
    CompletableFuture<?> done =
        background
            ? filled.thenAccept(fill -> afterFill(fill, value, ttl))
            : filled.thenAcceptAsync(
                fill -> afterFill(fill, value, ttl), read.cache().coordinator().executor());
    written = background ? written : done;
  }

  /**
   * If Redis is unavailable to the engine, the application's writer stores the value, and reports
   * errors, as it would without Paddock. In the background there are no errors to report. With the
   * outbox it does not, because that write could land after a delivery.
   */
  private void afterFill(Fill fill, byte[] value, @Nullable Duration ttl) {
    boolean unstored = fill == Fill.UNPROTECTED || (fill == Fill.FAILED && !background);
    if (unstored && !timedOut && !outbox().checksValues()) {
      read.put(value, ttl, background);
    } else if (!unstored && fill != Fill.FAILED) {
      writer.statistics().incPuts(read.cache().name());
    }
  }
}
