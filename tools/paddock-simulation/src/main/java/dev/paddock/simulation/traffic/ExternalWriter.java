/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import dev.paddock.simulation.traffic.TrafficHistory.Delete;
import dev.paddock.simulation.traffic.TrafficHistory.Removed;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Simulates a client without Paddock. Each save changes a row's version and removes its cached
 * value with a plain {@code DEL}. Consecutive saves are 5 to 200 ms apart, and a delete before a
 * commit precedes it by 1 to 50 ms.
 */
final class ExternalWriter {
  private static final long MILLI = 1_000_000L;

  enum Pattern {
    SINGLE,
    TWICE,
    BURST,
    BEFORE_COMMIT,
    /** The eviction also deletes the key's receipt, so Paddock cannot detect the save. */
    AFTER_EVICTION
  }

  private final TrafficWorld world;
  private final Map<String, Integer> versions = new HashMap<>();
  private final Map<String, Integer> snapshotsByCall = new HashMap<>();
  private final Set<String> deletedByMethod = new HashSet<>();
  private int lastVersion;

  ExternalWriter(TrafficWorld world) {
    this.world = world;
  }

  /** Makes the cached method delete this key halfway through each later query. */
  void letMethodDelete(String key) {
    deletedByMethod.add(key);
  }

  /** Starts a load's query, and returns the committed version of the row. */
  int read(TrafficCall.Arrival arrival) {
    String key = arrival.key();
    if (deletedByMethod.contains(key)) {
      world.scheduler.after(arrival.workNanos() / 2, () -> delete(key));
    }
    return snapshotsByCall.getOrDefault(arrival.name(), version(key));
  }

  /** Makes a later call read the row as it is now. */
  void takeSnapshot(TrafficCall.Arrival arrival) {
    snapshotsByCall.put(arrival.name(), version(arrival.key()));
  }

  int version(String key) {
    return versions.getOrDefault(key, 0);
  }

  void startSaves(String key, Pattern pattern, SplittableRandom random) {
    switch (pattern) {
      case SINGLE -> save(key, 1, random);
      case TWICE -> save(key, 2, random);
      case BURST -> save(key, random.nextInt(3, 9), random);
      case BEFORE_COMMIT -> {
        delete(key);
        world.scheduler.after(random.nextLong(MILLI, 50 * MILLI), () -> commit(key));
      }
      case AFTER_EVICTION -> {
        commit(key);
        world.write(key, null);
        world.scheduler.after(gapNanos(random), () -> save(key, 1, random));
      }
    }
  }

  /** Deletes the value but not its lease record. Does nothing on a read-only server. */
  void delete(String key) {
    if (world.server().isReadOnly()) {
      return;
    }
    world.trace.add("writer", () -> "DELETES " + key + " without Paddock");
    beforeDelete(key);
    world.command("DEL", key);
  }

  /** Records a DEL that removes the value but not its receipt. Call it just before the DEL. */
  void beforeDelete(String key) {
    Removed removed =
        world.valueAt(key) == null ? Removed.NOTHING : world.receipts(key).recordPlainDelete();
    world.history.recordDelete(key, new Delete(world.scheduler.now(), removed));
  }

  private void save(String key, int times, SplittableRandom random) {
    commit(key);
    delete(key);
    if (times > 1) {
      world.scheduler.after(gapNanos(random), () -> save(key, times - 1, random));
    }
  }

  private static long gapNanos(SplittableRandom random) {
    return random.nextLong(5 * MILLI, 200 * MILLI);
  }

  int nextVersion() {
    return ++lastVersion;
  }

  void commit(String key) {
    commit(key, nextVersion());
  }

  void commit(String key, int version) {
    versions.put(key, version);

    world.trace.add("writer", () -> "COMMITS version " + version + " of " + key);
  }
}
