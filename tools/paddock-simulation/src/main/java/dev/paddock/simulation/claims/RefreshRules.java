/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.claims;

import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.testkit.KeyState;
import dev.paddock.testkit.RedisRequest;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks that an adopted value is refreshed only when due, and never after its deletion (I24). */
final class RefreshRules {
  private final ClaimWorld world;

  /** The expiry time of each value that is being refreshed, by the owner of the refresh. */
  private final Map<String, Long> expiries = new HashMap<>();

  RefreshRules(ClaimWorld world) {
    this.world = world;
  }

  void afterRequest(
      RedisRequest request,
      @Nullable Object reply,
      @Nullable KeyState before,
      @Nullable KeyState after) {
    String name = RedisText.name(request);
    long now = world.server().clockMillis();
    if (name.equals("GET_OR_ACQUIRE")
        && before != null
        && RedisText.words(reply).get(0).equals("STALE_GRANTED")) {
      expiries.put(owner(request), now + before.ttlMillis());
      if (before.ttlMillis() > world.maxRefreshWindowMillis() + 3) {
        world.reportViolation(Invariant.I24, "a refresh began " + before.ttlMillis() + " ms early");
      }
    } else if (name.equals("GET_OR_ACQUIRE")
        && before != null
        && world.isStale(before)
        && RedisText.arg(request, 6).startsWith("<")
        && RedisText.words(reply).get(0).equals("GRANTED")) {
      expiries.put(owner(request), now + before.ttlMillis());
    } else if (name.equals("ADOPTED_REVOKE")) {
      // Stop checking a refresh that evicted its own key, because it may still store its result.
      expiries.remove(owner(request));
    } else if (name.equals("ADOPTED_FILL") && before == null && after != null) {
      long early = expiries.getOrDefault(owner(request), now) - now;
      if (early > 1 && !world.plan.has(Kind.SERVER_STEP)) {
        world.reportViolation(
            Invariant.I24, "a refresh restored a value that had " + early + " ms left");
      }
    }
  }

  private static String owner(RedisRequest request) {
    return RedisText.arg(request, 0).substring(0, 32);
  }
}
