/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.Grant.Fill;
import dev.paddock.spring.boot.internal.Workers;
import dev.paddock.spring.boot.internal.WriteIntent;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import dev.paddock.spring.boot.internal.load.SharedLoad;
import dev.paddock.spring.boot.internal.load.UnstoredResult;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A granted load of an adopted key. It stays open until the application's cache writes the value,
 * which a transaction-aware cache does only after the commit. That write becomes the fill.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
final class AdoptedLoad {
  /** How long a lease waits for a commit. Transactions may be waiting for each other's keys. */
  private static final Duration COMMIT_WAIT = Duration.ofSeconds(2);

  private static final Duration CUSTOM_WRITE_WAIT = Duration.ofSeconds(1);

  /** The loads whose result is this thread's next write of their key. */
  private static final ThreadLocal<@Nullable Map<Object, AdoptedLoad>> EXPECTED =
      new ThreadLocal<>();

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

  private boolean deferred;
  private boolean committing;

  /** How many of the transaction's puts of the key come before the one that is the fill. */
  private int outdatedPuts;

  AdoptedLoad(
      AdoptedRead read, Grant grant, boolean background, boolean blocking, boolean timedOut) {
    this.read = read;
    this.writer = read.writer();
    this.grant = grant;
    this.background = background;
    this.blocking = blocking;
    this.timedOut = timedOut;
  }

  Grant grant() {
    return grant;
  }

  /** The loads that this thread is running, or whose transaction it is committing. */
  static List<Grant> ownGrants() {
    Map<Object, AdoptedLoad> expected = EXPECTED.get();
    List<Grant> running = SharedLoad.grants();
    return expected == null
        ? running
        : Stream.concat(
                running.stream(),
                expected.values().stream().filter(load -> load.committing).map(AdoptedLoad::grant))
            .toList();
  }

  private static @Nullable AdoptedLoad expected(AdoptedRead key) {
    Map<Object, AdoptedLoad> expected = EXPECTED.get();
    return expected == null ? null : expected.get(key.id());
  }

  /** Whether this thread's transaction has loaded the key. Ends a load that has been fenced. */
  static boolean isStillOpen(AdoptedRead key) {
    AdoptedLoad load = expected(key);
    boolean open = load != null && load.grant.isStorable();
    if (load != null && !open) {
      load.grant.skip(null);
    }
    return open;
  }

  /** Runs a put whose value takes the place of the one that the transaction loaded earlier. */
  static void replaceValue(AdoptedRead key, Runnable put) {
    AdoptedLoad load = expected(key);
    if (load != null) {
      load.outdatedPuts++;
      put.run();
    }
  }

  /** Returns true if the write belongs to a load and has been dealt with. */
  static boolean fills(AdoptedRead key, byte[] value, @Nullable Duration ttl) {
    AdoptedLoad load = WriteIntent.current() == WriteIntent.UPDATE ? null : expected(key);
    if (load == null) {
      return false;
    }
    if (load.outdatedPuts > 0) {
      load.outdatedPuts--;
      return true;
    }
    load.forget();
    if (load.writer.isDirect()) {
      load.fill(value, ttl);
    } else {
      load.fillIndirectly(value, ttl);
    }
    return true;
  }

  /** Runs the application's put. */
  void capture(Runnable put) {
    AdoptedLoad fenced = expected(read);
    expect();
    try {
      put.run();
      deferred =
          expected(read) != null && TransactionSynchronizationManager.isSynchronizationActive();
    } finally {
      if (!deferred && fenced != null) {
        fenced.expect();
      } else if (!deferred) {
        forget();
      }
    }
    if (deferred) {
      outdatedPuts = fenced == null ? 0 : fenced.outdatedPuts + 1;
      awaitCommit();
    }
  }

  private void expect() {
    if (EXPECTED.get() == null) {
      EXPECTED.set(new HashMap<>());
    }
    requireNonNull(EXPECTED.get()).put(read.id(), this);
  }

  private void forget() {
    Map<Object, AdoptedLoad> expected = EXPECTED.get();
    if (expected != null) {
      expected.remove(read.id(), this);
      EXPECTED.set(expected.isEmpty() ? null : expected);
    }
  }

  private void awaitCommit() {
    grant.defer(COMMIT_WAIT);
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void beforeCompletion() {
            committing = true;
          }

          @Override
          public void afterCompletion(int status) {
            forget();
            grant.skip(null);
          }
        });
  }

  private void fill(byte[] value, @Nullable Duration ttl) {
    boolean waits = blocking && !background;
    CompletableFuture<Fill> filled;
    RuntimeException outage;
    try (CallerThread thread = writer.route().onCaller()) {
      filled = grant.fill(value, ttl);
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
   * errors, as it would without Paddock. In the background there are no errors to report.
   */
  private void afterFill(Fill fill, byte[] value, @Nullable Duration ttl) {
    boolean unstored = fill == Fill.UNPROTECTED || (fill == Fill.FAILED && !background);
    if (unstored && !timedOut) {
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

  /** Ends the load. The result completes when the caller may return. */
  CompletableFuture<?> finish(@Nullable Throwable failure) {
    if (outcome != null || (deferred && failure == null)) {
      return written;
    }
    CallerThread thread = writer.route().onCaller();
    try (thread) {
      return failure == null || failure instanceof UnstoredResult
          ? grant.skip(failure)
          : grant.fail(failure);
    }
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
