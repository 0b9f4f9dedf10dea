/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import dev.paddock.simulation.cache.FillRules.Header;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.World;
import dev.paddock.testkit.KeyState;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks that a deferred put does not stay fresh if another write has overtaken it (I54). */
final class DeferredPutRules {
  private static final long SHORT_TTL_MILLIS = 2_000;

  private final World world;

  /** The epochs that DEFER_PUT has returned since the key's latest write. */
  private final Set<String> current = new HashSet<>();

  private final Set<String> overtaken = new HashSet<>(Set.of("0".repeat(16)));

  DeferredPutRules(World world) {
    this.world = world;
  }

  void onDeferred(String epoch) {
    current.add(epoch);
  }

  void onWrite() {
    overtaken.addAll(current);
    current.clear();
  }

  /** Forgets the writes, because Redis may have lost them. */
  void onRollback() {
    overtaken.clear();
  }

  void checkPut(String epoch, @Nullable KeyState before, @Nullable KeyState after, long now) {
    Header old = Header.of(before);
    Header stored = Header.of(after);
    if (stored == null || !overtaken.contains(epoch)) {
      return;
    }
    long limit = now + SHORT_TTL_MILLIS;
    if (old != null && payloadOf(before).equals(payloadOf(after))) {
      limit = Math.max(limit, old.freshUntil());
    }
    if (stored.freshUntil() > limit) {
      world.reportViolation(
          Invariant.I54, "an overtaken put stays fresh for " + (stored.freshUntil() - now) + " ms");
    }
  }

  private static String payloadOf(@Nullable KeyState state) {
    String text = FillRules.text(state);
    return text.substring(Integer.parseInt(text.substring(5, 9)));
  }
}
