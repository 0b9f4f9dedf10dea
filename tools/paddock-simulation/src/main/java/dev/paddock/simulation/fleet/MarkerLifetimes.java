/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import dev.paddock.Lookup;
import dev.paddock.simulation.world.Invariant;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Checks that a tag invalidation or clear hides older values, but never newer ones (I16). */
final class MarkerLifetimes {
  private static final Duration TTL = Duration.ofDays(30);

  private final FleetWorld world;

  MarkerLifetimes(FleetWorld world) {
    this.world = world;
  }

  void check() {
    Pod writer = world.pods.get(0);
    Pod other = world.pods.get(1);
    Pod reader = world.pods.get(2);

    put(writer, "old");
    await(
        other,
        "invalidate",
        world.random.nextBoolean()
            ? other.cache().clearAsync()
            : other.cache().invalidateTagAsync("x"));
    put(writer, "new");
    expect(other, "new", true, "right after the put");
    world.pause(
        TTL.multipliedBy((long) (99 * (1 - writer.cache().configuration().jitter())))
            .dividedBy(100));
    expect(reader, "new", true, "near the end of its TTL");
    expect(reader, "old", false, "weeks after its invalidation");
  }

  private void put(Pod pod, String key) {
    await(
        pod,
        "put " + key,
        pod.cache().putAsync(key, key, pod.cache().options().tags("x").timeToLive(TTL)));
  }

  private void expect(Pod pod, String key, boolean present, String when) {
    CompletableFuture<Lookup<String>> found = pod.cache().lookupAsync(key);
    await(pod, "lookup " + key, found);
    if (found.isDone() && found.join().isMissing() == present) {
      world.reportViolation(
          Invariant.I16, "the " + key + " value is " + (present ? "missing " : "served ") + when);
    }
  }

  private <T extends @Nullable Object> void await(Pod pod, String what, CompletableFuture<T> call) {
    var _ = pod.call(what, call);
    world.awaitAnswers();
  }
}
