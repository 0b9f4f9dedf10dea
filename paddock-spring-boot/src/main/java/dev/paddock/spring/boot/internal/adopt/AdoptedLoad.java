/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Grant;
import dev.paddock.spring.boot.internal.WriteIntent;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import dev.paddock.spring.boot.internal.load.SharedLoad;
import dev.paddock.spring.boot.internal.load.UnstoredResult;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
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

  /** The loads whose result is this thread's next write of their key. */
  private static final ThreadLocal<@Nullable Map<Object, AdoptedLoad>> EXPECTED =
      new ThreadLocal<>();

  private final Object id;
  private final FactoryRoute route;
  private final Grant grant;
  private final LoadFill fill;

  private boolean deferred;
  private boolean committing;

  /** How many of the transaction's puts of the key come before the one that is the fill. */
  private int outdatedPuts;

  AdoptedLoad(
      AdoptedRead read, Grant grant, boolean background, boolean blocking, boolean timedOut) {
    this(
        read.id(),
        read.writer().route(),
        new AdoptedFill(read, grant, background, blocking, timedOut));
  }

  AdoptedLoad(Object id, FactoryRoute route, LoadFill fill) {
    this.id = id;
    this.route = route;
    this.grant = fill.grant;
    this.fill = fill;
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

  private static @Nullable AdoptedLoad expected(Object id) {
    Map<Object, AdoptedLoad> expected = EXPECTED.get();
    return expected == null ? null : expected.get(id);
  }

  /** Whether this thread's transaction has loaded the key. Ends a load that has been fenced. */
  static boolean isStillOpen(Object id) {
    AdoptedLoad load = expected(id);
    boolean open = load != null && load.grant.isStorable();
    if (load != null && !open) {
      load.grant.skip(null);
    }
    return open;
  }

  /** Runs a put whose value takes the place of the one that the transaction loaded earlier. */
  static void replaceValue(Object id, Runnable put) {
    AdoptedLoad load = expected(id);
    if (load != null) {
      load.outdatedPuts++;
      put.run();
    }
  }

  /** Returns true if the write belongs to a load and has been dealt with. */
  static boolean fills(AdoptedRead key, byte[] value, @Nullable Duration ttl) {
    return fills(
        key.id(),
        fill -> {
          if (fill instanceof AdoptedFill direct) {
            direct.store(value, ttl);
          } else {
            ((IndirectFill) fill).store(() -> CustomWriterEntry.write(key, value, ttl));
          }
        });
  }

  static boolean fills(Object id, Consumer<LoadFill> write) {
    AdoptedLoad load = WriteIntent.current() == WriteIntent.UPDATE ? null : expected(id);
    if (load == null) {
      return false;
    }
    if (load.outdatedPuts > 0) {
      load.outdatedPuts--;
      return true;
    }
    load.forget();
    write.accept(load.fill);
    return true;
  }

  /** Runs the application's put. */
  void capture(Runnable put) {
    AdoptedLoad fenced = expected(id);
    expect();
    try {
      put.run();
      deferred =
          expected(id) != null && TransactionSynchronizationManager.isSynchronizationActive();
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
    requireNonNull(EXPECTED.get()).put(id, this);
  }

  private void forget() {
    Map<Object, AdoptedLoad> expected = EXPECTED.get();
    if (expected != null) {
      expected.remove(id, this);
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
            if (fill.written() == null) {
              grant.skip(null);
            }
          }
        });
  }

  /** Ends the load. The result completes when the caller may return. */
  CompletableFuture<?> finish(@Nullable Throwable failure) {
    CompletableFuture<?> written = fill.written();
    if (written != null) {
      return written;
    }
    if (deferred && failure == null) {
      return completedFuture(true);
    }
    CallerThread thread = route.onCaller();
    try (thread) {
      return failure == null || failure instanceof UnstoredResult
          ? grant.skip(failure)
          : grant.fail(failure);
    }
  }

  CompletableFuture<Boolean> wasRefused() {
    return fill.wasRefused();
  }
}
