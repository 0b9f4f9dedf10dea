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
import dev.paddock.spring.boot.internal.Workers;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Stores the value of a granted load. Every fill of an adopted cache passes through here. */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
final class AdoptedFill {

  private static final Duration CUSTOM_WRITE_WAIT = Duration.ofSeconds(1);

  private final AdoptedRead read;
  private final WriterBinding writer;
  private final Grant grant;
  private final boolean background;

  /** Whether the thread that writes the value can wait for the fill. */
  private final boolean blocking;

  /** Whether the value gets no put without a lease, which could cost a second timeout. */
  private final boolean timedOut;

  private volatile @Nullable CompletableFuture<Fill> outcome;

  /** What the caller still has to wait for. */
  private volatile CompletableFuture<?> written = completedFuture(true);

  /** False if the load's transaction may have read its value before a change of the key. */
  private final CompletableFuture<Boolean> current;

  /** Call it on the thread that loads, whose check then runs beside the load. */
  AdoptedFill(
      AdoptedRead read, Grant grant, boolean background, boolean blocking, boolean timedOut) {
    this.read = read;
    this.writer = read.writer();
    this.grant = grant;
    this.background = background;
    this.blocking = blocking;
    this.timedOut = timedOut;
    ValueCheck check =
        timedOut
            ? null
            : outbox().checkOfLoad(read.cache().name(), read.cache().engine(), read.key());
    this.current = check == null ? completedFuture(true) : check.isCurrent();
  }

  private OutboxRecorder outbox() {
    return writer.store().outbox().recorder();
  }

  /** What the caller has to wait for, or null if there has been no fill. */
  @Nullable CompletableFuture<?> written() {
    return outcome == null ? null : written;
  }

  void store(byte[] value, @Nullable Duration ttl) {
    if (writer.isDirect()) {
      fill(value, ttl);
    } else {
      fillIndirectly(value, ttl);
    }
  }

  /** Keeps an outdated value from Redis and from the callers that wait for it. */
  private CompletableFuture<Fill> refuse() {
    return grant.skip(null).thenApply(skipped -> Fill.REFUSED);
  }

  private void fill(byte[] value, @Nullable Duration ttl) {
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

  /** Lets a custom writer store the value, and undoes that if the lease turns out to be revoked. */
  @SuppressWarnings("removal") // The only name that Spring Data Redis 3 and 4 have in common.
  private void fillIndirectly(byte[] value, @Nullable Duration ttl) {
    if (timedOut || !grant.isStorable()) {
      grant.skip(null);
      return;
    }
    if (!current.join()) {
      outcome = refuse();
      return;
    }
    String name = read.cache().name();
    if (writer.targetWritesInBackground()) {
      Workers.awaitQuietly(writer.target().store(name, read.key(), value, ttl), CUSTOM_WRITE_WAIT);
    } else {
      writer.target().put(name, read.key(), value, ttl);
    }
    if (announce().join() == Fill.REFUSED) {
      writer.uncounted().remove(name, read.key());
    }
  }

  /** Tells waiters that a custom writer has the value. */
  CompletableFuture<Fill> announce() {
    CompletableFuture<Fill> filled = grant.fill(new byte[0], Duration.ofMillis(1));
    outcome = filled;
    return filled;
  }

  /** Whether an eviction or put has kept the value out of the cache. */
  CompletableFuture<Boolean> wasRefused() {
    CompletableFuture<Fill> filled = outcome;
    return filled == null
        ? completedFuture(false)
        : filled.thenApplyAsync(
            fill -> fill == Fill.REFUSED, read.cache().coordinator().executor());
  }
}
