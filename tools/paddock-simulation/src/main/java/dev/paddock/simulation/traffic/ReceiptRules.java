/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.world.RedisText.bytes;

import dev.paddock.ConfirmLoads;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.simulation.traffic.TrafficHistory.Removed;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.Scheduler;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.RedisRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks the use of <i>receipts</i>: records that a load leaves in Redis, by which the next load
 * detects another client's DEL. A shared load must be confirmed by a second load if it follows such
 * a DEL or {@code confirm-loads} is {@code always}, up to the limit on confirming loads (I42). No
 * other load may ask for that, except an unshared one (I35). This class derives one key's state
 * from requests, replies and deletes, and records it on each {@link TrafficCall} for other checks.
 */
final class ReceiptRules {
  private static final int MAX_CONFIRMING_LOADS = 3;

  /** How long Redis can still detect another client's DEL after a load ends without a value. */
  private static final long GRACE_NANOS = 59 * TrafficHistory.SECOND;

  /**
   * The state of the key when a process asked to load it.
   *
   * @param confirmable whether the key had no value, and was below the limit on confirming loads
   */
  private record StateAtRequest(
      boolean confirmable,
      boolean needsConfirmation,
      boolean followsDelete,
      boolean followsEviction,
      boolean detectsDeletes,
      int confirmingLoads) {}

  private final TrafficWorld world;
  private final String key;
  private final ConfirmLoads setting;

  /** The key's state at each lease request, by the lease ID that the load's fill will send. */
  private final Map<String, StateAtRequest> requests = new HashMap<>();

  private long receiptExpiresAt;
  private boolean deletedSinceFill;
  private boolean valueUnconfirmed;
  private int confirmingLoads;
  private boolean hadLeaseRecord;

  ReceiptRules(TrafficWorld world, String key) {
    this.world = world;
    this.key = key;
    this.setting = world.shape.confirmLoads;
  }

  void onEvicted() {
    confirmingLoads = 0;
    receiptExpiresAt = 0;
    deletedSinceFill = false;
    valueUnconfirmed = false;
  }

  /** Records another client's DEL, and returns the kind of value that it removes. */
  Removed recordPlainDelete() {
    deletedSinceFill = true;
    return valueUnconfirmed ? Removed.UNCONFIRMED_VALUE : Removed.VALUE;
  }

  void beforeLeaseRequest() {
    hadLeaseRecord = world.server().state(StoreKey.of(AdoptedForm.leaseKey(bytes(key)))) != null;
  }

  void afterRequest(RedisRequest request, @Nullable Object reply) {
    switch (RedisText.name(request)) {
      case "GET_OR_ACQUIRE" -> onLeaseRequest(request, RedisText.words(reply));
      case "ADOPTED_FILL" -> onFill(request);
      case "RELEASE" ->
          receiptExpiresAt = Math.min(receiptExpiresAt, world.scheduler.now() + GRACE_NANOS);
      default -> {}
    }
  }

  private void onLeaseRequest(RedisRequest request, List<String> reply) {
    confirmingLoads = hadLeaseRecord ? confirmingLoads : 0;
    boolean missing = world.valueAt(key) == null;
    boolean capped = missing && confirmingLoads >= MAX_CONFIRMING_LOADS;

    long now = world.scheduler.now();
    boolean followsDelete = reply.get(6).endsWith("D");
    boolean always = setting == ConfirmLoads.ALWAYS;
    requests.put(
        RedisText.arg(request, 0).substring(0, 33) + reply.get(3),
        new StateAtRequest(
            missing && !capped,
            always || (setting == ConfirmLoads.AUTO && followsDelete && deletedSinceFill),
            followsDelete,
            reply.get(6).endsWith("E"),
            !capped && (always || (setting == ConfirmLoads.AUTO && now < receiptExpiresAt)),
            missing ? confirmingLoads : 0));
    // A transaction that must run the method itself may get a lease although a value has been
    // stored since its miss. Do not count its load as a confirming load.
    boolean replaces = world.shape.hasUpdates && RedisText.arg(request, 4).equals("REPLACE_BROKEN");
    if (reply.get(0).equals("GRANTED") && !missing && (!replaces || reply.get(6).endsWith("C"))) {
      confirmingLoads += confirmingLoads < MAX_CONFIRMING_LOADS ? 1 : 0;
      if (!valueUnconfirmed) {
        world.reportViolation(Invariant.I35, "a load was granted beside " + world.valueAt(key));
      }
    }
  }

  private void checkConfirmation(TrafficCall load, StateAtRequest then) {
    boolean allowed = load.mayWrite() || (then.confirmable && then.needsConfirmation);
    if (load.unconfirmed && !allowed) {
      world.reportViolation(
          Invariant.I35, "the value of " + load + " was left unconfirmed for no reason");
    } else if (!load.unconfirmed && then.confirmable && then.needsConfirmation) {
      world.reportViolation(Invariant.I42, "the value of " + load + " skipped its confirmation");
    }
  }

  private void onFill(RedisRequest request) {
    TrafficCall load = world.history.loadOf(RedisText.arg(request, 1));
    StateAtRequest then = requests.get(RedisText.arg(request, 0).substring(0, 49));
    if (load == null || then == null) {
      return;
    }
    load.detectsDeletes = then.detectsDeletes;
    load.unconfirmed = request.args().size() > 4 && RedisText.arg(request, 4).startsWith("U");
    load.followsDelete = then.followsDelete;
    load.followsEviction = then.followsEviction;
    if (world.history.isFaultFree(load.loadStart)) {
      checkConfirmation(load, then);
    }
    // Redis itself leaves the first value after an eviction unconfirmed.
    load.unconfirmed |= then.followsEviction;
    // Check whose value Redis holds, because all loads that share a lease get the reply STORED.
    if (load.arrival.name().equals(world.valueAt(key))) {
      receiptExpiresAt = Scheduler.NEVER;
      deletedSinceFill = false;
      valueUnconfirmed = load.unconfirmed;
      if (!valueUnconfirmed) {
        // At the limit, use MAX + 1, as adopted_fill.lua does. This keeps the limit in force for
        // one more delete, which may come from a load that is still running.
        confirmingLoads =
            then.confirmingLoads == MAX_CONFIRMING_LOADS ? MAX_CONFIRMING_LOADS + 1 : 0;
      }
    }
  }
}
