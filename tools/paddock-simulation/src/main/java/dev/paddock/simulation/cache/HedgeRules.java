/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.World;
import dev.paddock.testkit.RedisRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks hedges, in which a waiter takes over a key's lease (I23). The waiter must name the current
 * lease, whose load must be overdue. The required delay doubles with each takeover. The delay is
 * not checked after a renewal changes the load's metadata, and runs with server clock jumps or
 * rollbacks are skipped.
 */
public final class HedgeRules {
  private final World world;

  private String owner = "";
  private String epoch = "";
  private String seq = "";
  private long grantedNanos;
  private long leaseEndNanos;
  private long loadMetadata;

  public HedgeRules(World world) {
    this.world = world;
  }

  /**
   * Returns the hedging argument of a request, or "" if it has none. The argument holds 16 digits
   * that describe the load, followed by the lease to take over, if any.
   */
  private static String hedgeArg(RedisRequest request, int index) {
    String hedgeArg = request.args().size() > index ? RedisText.arg(request, index) : "";
    return hedgeArg.startsWith("N") ? hedgeArg.substring(1) : "";
  }

  static boolean isTakeover(RedisRequest request) {
    return hedgeArg(request, 9).length() > 16;
  }

  public void after(RedisRequest request, @Nullable Object reply) {
    String name = RedisText.name(request);
    if (name.equals("GET_OR_ACQUIRE") && RedisText.words(reply).get(0).endsWith("GRANTED")) {
      checkGrant(request, RedisText.words(reply));
    } else if (name.equals("RELEASE") && RedisText.arg(request, 0).equals(owner)) {
      leaseEndNanos = 0;
    } else if (name.equals("ADOPTED_FILL")
        && RedisText.arg(request, 0).startsWith(owner)
        && !RedisText.words(reply).get(0).equals("AWAITED")) {
      // End the lease, because the holder's fill releases it even if it stores no value.
      leaseEndNanos = 0;
    } else if (name.equals("EXTEND") && !hedgeArg(request, 4).isEmpty()) {
      // Allow a second load at any time from now on. This renewal changed the metadata that
      // determines the delay, and waiters may have read either the old or the new metadata.
      loadMetadata = 0;
    }
  }

  private long hedgeDelayMillis(boolean waiterHoldsConnection) {
    long usual = loadMetadata / 1000;
    if (loadMetadata == 0) {
      return 0;
    }
    if (waiterHoldsConnection && loadMetadata % 10 == 2) {
      return usual == 0 ? 950 : usual;
    }
    // Subtract 5% for clock drift.
    return (usual == 0 ? 5_000 : Math.max(1_000, 3 * usual)) * 95 / 100;
  }

  private void checkGrant(RedisRequest request, List<String> reply) {
    long now = world.scheduler.now();
    String hedgeArg = hedgeArg(request, 9);
    boolean steady = !world.plan.has(Kind.SERVER_STEP) && !world.plan.has(Kind.ROLLED_BACK);
    if (steady && isTakeover(request) && reply.get(3).equals(epoch) && now < leaseEndNanos) {
      long ranMillis = (now - grantedNanos) / 1_000_000L;
      long dueMillis = hedgeDelayMillis(hedgeArg.charAt(15) == '3') << (loadMetadata % 1000 / 10);
      if (!hedgeArg.endsWith(epoch + seq)) {
        world.reportViolation(
            Invariant.I23, "a request for " + hedgeArg + " took over " + epoch + " " + seq);
      } else if (ranMillis < dueMillis) {
        world.reportViolation(
            Invariant.I23, "a load was hedged after " + ranMillis + " of " + dueMillis + " ms");
      }
    }
    owner = RedisText.arg(request, 0).substring(0, 32);
    epoch = reply.get(3);
    seq = reply.get(4);
    grantedNanos = now;
    // Subtract 5% for clock drift.
    leaseEndNanos = now + Long.parseLong(RedisText.arg(request, 1)) * 950_000L;
    loadMetadata = hedgeArg.isEmpty() ? 0 : Long.parseLong(hedgeArg, 0, 16, 10);
  }
}
