/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.mutation;

import static dev.paddock.simulation.mutation.Mutation.ENGINE;
import static dev.paddock.simulation.mutation.Mutation.REDIS;

import dev.paddock.simulation.plan.WorldType;
import java.util.List;

/** Deliberate bugs that make a cache staler than plain Spring's. */
final class StalenessMutations {
  private StalenessMutations() {}

  private static Mutation of(String name, String what, String file, String... fromAndTo) {
    return Mutation.of(name, what, file, WorldType.STALENESS, fromAndTo);
  }

  static List<Mutation> all() {
    return List.of(
        of(
            "no-eviction-mark",
            "an eviction of an adopted value leaves no mark",
            REDIS + "adopted_evict.lua",
            "err and 2 or 3",
            "2"),
        of(
            "no-clear-mark",
            "a clear or a revocation in an adopted cache leaves no mark",
            REDIS + "adopted_mark.lua",
            "redis.pcall('SET', key, mark, 'PX', '5000').err",
            "true"),
        of(
            "no-invalidation-mark",
            "an invalidation in one of Paddock's own caches leaves no mark",
            REDIS + "invalidate.lua",
            "= not header and hold_off <= now",
            "= false"),
        of(
            "clear-mark-ignored",
            "the first load after a clear or a listing is shared like any other",
            ENGINE + "cache/load/fill/ClearMarks.java",
            "reply instanceof ReadReply.Found",
            "false"),
        of(
            "clear-marker-ignored",
            "the first load after a clear of an own cache is shared like any other",
            ENGINE + "cache/load/SecondLoad.java",
            "markers.showInvalidationWithin(RECENT)",
            "false"),
        of(
            "evicting-caller-shares",
            "a thread that has just evicted a key takes another caller's load",
            ENGINE + "cache/load/call/Call.java",
            "loadsAlone && !isConditionalPut()",
            "false"));
  }
}
