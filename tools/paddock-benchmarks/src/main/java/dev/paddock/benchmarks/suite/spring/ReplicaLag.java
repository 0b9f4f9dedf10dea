/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.workload.LagSetting;
import dev.paddock.benchmarks.workload.LaggingKey;
import dev.paddock.benchmarks.workload.Timeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Counts the updates that leave a stale value when loads read a lagging replica. Each update has a
 * key of its own, so that updates can overlap. All sides get the same calls at the same time.
 */
final class ReplicaLag {
  private static final long SEED = 1;
  private static final long LAG_NANOS = MILLISECONDS.toNanos(LaggingKey.LAG_MILLIS);
  private static final long UPDATE_INTERVAL_NANOS = SECONDS.toNanos(1);

  /** How long a key is read after its update. It covers the repeat and the load that follows. */
  private static final long READING_NANOS = SECONDS.toNanos(3);

  private final Timeline timeline = new Timeline();
  private final int updates;

  private ReplicaLag(int updates) {
    this.updates = updates;
  }

  static List<ResultLine> measure(Testbed testbed, AnnotatedReader plain)
      throws InterruptedException {
    ReplicaLag run = new ReplicaLag(testbed.scale().laggingKeys());
    Map<LagSetting, AnnotatedReader> readers = new EnumMap<>(LagSetting.class);
    try {
      for (LagSetting setting : LagSetting.values()) {
        readers.put(
            setting,
            new AnnotatedReader(
                testbed.server().uri(), true, Duration.ofHours(1), setting.options()));
      }
      List<Supplier<ResultLine>> lines = new ArrayList<>();
      for (LaggingKey key : LaggingKey.values()) {
        IntSupplier baseline = run.scheduleCalls(key, plain, "plain");
        readers.forEach((setting, reader) -> {
          IntSupplier stale = run.scheduleCalls(key, reader, setting.name());
          lines.add(
              () -> Rows.staleKeys(key, setting).ofCounts(stale.getAsInt(), baseline.getAsInt()));
        });
      }
      run.timeline.play();
      return lines.stream().map(Supplier::get).toList();
    } finally {
      readers.values().forEach(AnnotatedReader::close);
    }
  }

  /** Returns a function that counts the stale keys once the timeline has been played. */
  private IntSupplier scheduleCalls(LaggingKey key, AnnotatedReader reader, String side) {
    SplittableRandom random = new SplittableRandom(SEED);
    List<VersionedRow> rows = new ArrayList<>();
    for (int i = 0; i < updates; i++) {
      VersionedRow replica = new VersionedRow(side + "-" + key + "-" + i);
      rows.add(replica);
      replica.read(reader, 0);

      long update = i * UPDATE_INTERVAL_NANOS;
      timeline.scheduleAt(update, () -> reader.evict(replica.key()));
      timeline.scheduleAt(update + LAG_NANOS, replica::incrementVersion);
      for (long due = gapNanos(key, random); due < READING_NANOS; due += gapNanos(key, random)) {
        timeline.scheduleAt(
            update + due, () -> replica.read(reader, MILLISECONDS.toNanos(key.loadMillis())));
      }
    }
    return () -> VersionedRow.countStale(rows, reader);
  }

  private static long gapNanos(LaggingKey key, SplittableRandom random) {
    return Math.round(random.nextExponential() * 1e9 / key.readsPerSecond());
  }
}
