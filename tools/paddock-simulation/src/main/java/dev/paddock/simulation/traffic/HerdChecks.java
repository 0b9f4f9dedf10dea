/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.world.RedisText.bytes;
import static java.util.Objects.requireNonNull;

import dev.paddock.ConfirmLoads;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.simulation.claims.Transaction.Behavior;
import dev.paddock.simulation.claims.Transaction.Change;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.KeyState;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Checks how often a herd of callers loads on a healthy Redis, after its key has lost its value in
 * various ways. In the {@code updates} world, half of the herds run in read-only transactions.
 *
 * <p>I35: A herd loads once on a cold or expired key. It loads at most twice after a write, or with
 * {@code confirm-loads=always}. A method that deletes its own key stops loading although callers
 * keep coming.
 *
 * <p>I36: A receipt expires before its value. With {@code confirm-loads=always} it expires within
 * seconds, and {@code never} leaves none.
 */
final class HerdChecks {
  private static final String KEY = "c::herd";
  private static final int HERDS = 6;
  private static final long SHORT_RECEIPT_MILLIS = 5_000;

  /**
   * The most loads of a method that deletes its own key: three pairs of a load and its confirming
   * load, and a final load that is not confirmed.
   */
  private static final int MAX_SELF_DELETING_LOADS = 7;

  private enum MissCause {
    COLD_START,
    EXPIRY,
    EVICTION,
    PLAIN_DELETE,
    /** An eviction whose mark has expired. */
    OLD_EVICTION
  }

  private final TrafficWorld world;
  private final SplittableRandom random;
  private final ConfirmLoads setting;
  private final long loadNanos;
  private int calls;

  HerdChecks(TrafficWorld world) {
    this.world = world;
    this.random = world.random.split();
    this.setting = world.shape.confirmLoads;
    this.loadNanos = world.shape.medianLoadMillis * 1_000_000L;
  }

  void run() {
    herdAfter(MissCause.COLD_START);
    for (int i = 1; i < HERDS && !world.hasViolation(); i++) {
      herdAfter(MissCause.values()[random.nextInt(1, MissCause.values().length)]);
    }
    checkConfirmationLimit();
  }

  private void herdAfter(MissCause cause) {
    switch (cause) {
      case COLD_START -> {}
      case EXPIRY -> world.pause(Duration.ofMillis(requireNonNull(value()).ttlMillis() + 1));
      case OLD_EVICTION -> {
        world.write(KEY, null);
        world.pause(TrafficWorld.MARK_LIFETIME.plusMillis(1));
      }
      case EVICTION -> world.write(KEY, null);
      case PLAIN_DELETE -> world.writer.delete(KEY);
    }
    // Sometimes use one caller, so that no confirming load runs before the next herd.
    int callers = random.nextInt(3) == 0 ? 1 : random.nextInt(2, 12);
    long start = world.scheduler.now();
    boolean followsWrite = cause == MissCause.EVICTION || cause == MissCause.PLAIN_DELETE;
    boolean confirms =
        setting == ConfirmLoads.ALWAYS || (setting == ConfirmLoads.AUTO && followsWrite);
    boolean inTransactions = world.shape.hasUpdates && random.nextBoolean();
    for (int i = 0; i < callers; i++) {
      long delay = i == 0 ? 0 : random.nextLong(2 * loadNanos);
      if (inTransactions) {
        world.scheduleTransaction(delay, transaction(), List.of(arrival()));
      } else {
        call(delay);
      }
    }
    world.awaitAnswers();
    world.pause(Duration.ofNanos(TrafficHistory.TOLERANCE_NANOS));
    int loads = loadsSince(start).size();
    if (loads < 1 || loads > (confirms && callers > 1 ? 2 : 1)) {
      world.reportViolation(
          Invariant.I35, callers + " callers ran " + loads + " loads after " + cause);
    }
    checkReceipt();
  }

  /** Generates a read-only transaction that commits before its load is overdue. */
  private Behavior transaction() {
    long rest = random.nextLong(5 * TrafficHistory.TOLERANCE_NANOS);
    return new Behavior(Change.NONE, false, world.shape.defersPuts, 0, rest, true);
  }

  private void checkReceipt() {
    KeyState receipt = world.server().state(StoreKey.of(AdoptedForm.leaseKey(bytes(KEY))));
    long longest =
        switch (setting) {
          case AUTO -> requireNonNull(value()).ttlMillis() - 1;
          case ALWAYS -> SHORT_RECEIPT_MILLIS;
          case NEVER -> -1;
        };
    if (receipt != null && (receipt.ttlMillis() < 0 || receipt.ttlMillis() > longest)) {
      world.reportViolation(
          Invariant.I36, setting + " left a key for " + receipt.ttlMillis() + " ms");
    }
  }

  private void checkConfirmationLimit() {
    world.writer.letMethodDelete(KEY);
    world.writer.delete(KEY);
    long start = world.scheduler.now();
    long due = (MAX_SELF_DELETING_LOADS + 1) * (loadNanos + TrafficHistory.TOLERANCE_NANOS);
    for (long at = 0; at < 2 * due; at += loadNanos / 3) {
      call(at);
    }
    world.awaitAnswers();
    // Extend the deadline for loads that queued at the source, because they delete the key late.
    long end =
        loadsSince(start).stream()
            .filter(load -> load.loadStart < start + due)
            .filter(load -> load.loadNanos() > loadNanos + TrafficHistory.TOLERANCE_NANOS)
            .mapToLong(load -> load.loadEnd)
            .reduce(start + due, Math::max);
    List<TrafficCall> late = loadsSince(end);
    if (!late.isEmpty()) {
      world.reportViolation(
          Invariant.I35, "a method that deletes its key still ran for " + late.get(0));
    }
  }

  private void call(long delayNanos) {
    world.scheduleCall(delayNanos, arrival());
  }

  private TrafficCall.Arrival arrival() {
    return world.plainCall("herd" + calls++, random.nextInt(world.shape.processes), KEY);
  }

  private List<TrafficCall> loadsSince(long time) {
    return world.history.forKey(KEY).loads().stream()
        .filter(load -> load.loadStart >= time)
        .toList();
  }

  private @Nullable KeyState value() {
    return world.server().state(StoreKey.of(KEY));
  }
}
