/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.internal.lock.LeasedCall.Share;
import dev.paddock.spring.boot.internal.lock.sharing.SharedLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/**
 * Obtains the leases for one call of a method with {@code eachKey}: all of them, or none. Every
 * caller takes its locks one by one in the same order, so no two of them wait for each other.
 *
 * <p>Each key has an ordinary lock, which works on every store and across the shards of a Cluster.
 * A call keeps the locks that it has while it waits for the next one, and so keeps others from
 * them. If it gave them back at each conflict instead, a stream of small calls could keep a large
 * one out forever.
 *
 * <p>The attribute is not called {@code keys}, because in Lock4j that attribute combines its values
 * into one lock. A collection parameter as {@code key} is refused for a similar reason: it reads
 * like a lock for each element, but would let two bookings of the same seat overlap.
 */
final class EachKeyStarter {
  /** The wait once the time is up. A wait of zero would retry a failing store for ten seconds. */
  private static final long MIN_WAIT_NANOS = 1_000_000;

  private final LeasedMethod method;
  private final MethodInvocation invocation;
  private final LeaseLock lock;
  private final RunningCalls runningCalls;
  private final List<SharedLease> enclosingLeases = LeaseStack.heldLeases();
  private final List<Share> shares = new ArrayList<>();
  private final CompletableFuture<Boolean> begunOrGivenUp = new CompletableFuture<>();

  EachKeyStarter(
      LeasedMethod method, MethodInvocation invocation, LeaseLock lock, RunningCalls runningCalls) {
    this.method = method;
    this.invocation = invocation;
    this.lock = lock;
    this.runningCalls = runningCalls;
  }

  @Nullable Object run(List<String> sortedNames) throws Throwable {
    LeasedCall call;
    try {
      awaitAll(sortedNames);
      rejectLostLease();
      call = new LeasedCall(method, shares, enclosingLeases, null, null, invocation);
      runningCalls.add(call);
    } catch (RuntimeException | Error e) {
      LeasedCall.whenAll(shares, share -> share.shared().leave()).join();
      throw e;
    } finally {
      begunOrGivenUp.complete(true);
    }
    return call.runAndRelease();
  }

  private void awaitAll(List<String> sortedNames) {
    Duration waitTime = method.options.waitTime();
    long deadline = System.nanoTime() + waitTime.toNanos();
    boolean hasAcquired = false;
    for (String name : sortedNames) {
      Share share =
          new LeasedCallStarter(method, name, invocation, lock, enclosingLeases, runningCalls)
              .awaitShare(optionsUntil(deadline), !hasAcquired);
      if (share == null) {
        throw method.whenHeld.newTimeoutException(name, waitTime);
      }
      shares.add(share);
      if (!hasAcquired && !share.reused()) {
        hasAcquired = true;
        // A shutdown would otherwise close the store under this lease, and leave it to expire.
        runningCalls.addStart(this, begunOrGivenUp);
      }
    }
  }

  private LeaseOptions optionsUntil(long deadline) {
    LeaseOptions options = method.options;
    return options.waitTime().isZero()
        ? options
        : options.waitTime(
            Duration.ofNanos(Math.max(MIN_WAIT_NANOS, deadline - System.nanoTime())));
  }

  private void rejectLostLease() {
    for (Share share : shares) {
      Lease lease = share.shared().lease;
      if (!lease.isValid()) {
        throw method.newLostWhileWaitingException(lease.name());
      }
    }
  }
}
