/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.claims;

import dev.paddock.CacheConfiguration;
import dev.paddock.simulation.fleet.Pod;
import dev.paddock.simulation.world.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Checks which callers get the stale value that their read has found (I57). */
final class StaleRules {
  /** How long after the end of a load another process may still take it for running. */
  private static final long GRACE_NANOS = Duration.ofMillis(250).toNanos();

  /** One caller's miss of a key. */
  final class Call {
    private final String key;
    private final long begunNanos = world.scheduler.now();
    private long endedNanos;

    /** Counts the call itself, and its load, which can outlive it. */
    private int openParts = 1;

    private @Nullable String staleText;
    private long expiryNanos;
    boolean inTransaction;
    boolean loadFailed;

    private Call(String key) {
      this.key = key;
    }

    void onStaleRead(String text, long millisLeft) {
      staleText = text;
      expiryNanos = begunNanos + Duration.ofMillis(millisLeft).toNanos();
    }

    boolean foundStaleValue() {
      return staleText != null;
    }

    /** Counts the call as active until its load has ended. */
    <T> CompletableFuture<T> trackLoad(CompletableFuture<T> load) {
      openParts++;
      return load.whenComplete((_, failure) -> {
        loadFailed |= failure != null;
        end();
      });
    }

    void end() {
      openParts--;
      endedNanos = world.scheduler.now();
    }

    /**
     * Checks the call's result. Under faults, a put that is sent again can make the same value
     * fresh, and a lease can outlive its load.
     */
    void checkResult(Pod pod, CacheConfiguration<?, ?> options, @Nullable String result) {
      if (staleText == null || !staleText.equals(result) || !world.healthy) {
        return;
      }
      // A page reports a key's result again with those of later keys.
      staleText = null;
      String got = pod.name + " got the stale " + result;
      if (inTransaction) {
        world.reportViolation(Invariant.I57, got + " in a transaction");
      } else if (world.scheduler.now() > expiryNanos + GRACE_NANOS) {
        world.reportViolation(Invariant.I57, got + " after its expiry");
      } else if (!loadFailed && options.loadLimit() == null && wasAlone(options.coolDown())) {
        world.reportViolation(Invariant.I57, got + " without a load to wait for");
      }
    }

    private boolean wasAlone(Duration coolDown) {
      long since = begunNanos - GRACE_NANOS - coolDown.toNanos();
      return calls.stream()
          .filter(other -> !other.equals(this) && other.key.equals(key))
          .noneMatch(other -> other.openParts > 0 || other.endedNanos >= since);
    }
  }

  private final ClaimWorld world;
  private final List<Call> calls = new ArrayList<>();

  StaleRules(ClaimWorld world) {
    this.world = world;
  }

  Call beginMiss(String key) {
    Call call = new Call(key);
    calls.add(call);
    return call;
  }
}
