/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Measures reads of a key while another instance clears the cache at random intervals. Paddock and
 * plain Spring get the same calls at the same time, each on its own Redis.
 */
final class SpringClears {
  private static final int READS_PER_LOAD_TIME = 20;
  private static final int WARM_UP_ROUNDS = 5;
  private static final long SEED = 1;

  /** How often the cache is cleared. The labels assume a load time of 200 ms. */
  enum Rate {
    HIGH("every 100 ms", 0.5),
    LOW("every second", 5);

    private final String label;
    private final double loadTimesApart;

    Rate(String label, double loadTimesApart) {
      this.label = label;
      this.loadTimesApart = loadTimesApart;
    }

    String label() {
      return label;
    }
  }

  private final class Side implements AutoCloseable {
    final RedisServerProcess server = RedisServerProcess.start();
    final VersionedRow row = new VersionedRow("page");
    final AtomicInteger lastClearedVersion = new AtomicInteger();
    final AtomicInteger staleReads = new AtomicInteger();
    final double[] millis = new double[reads];
    final AnnotatedReader reader;
    final AnnotatedReader writer;

    Side(boolean withPaddock) {
      reader = new AnnotatedReader(server.uri(), withPaddock);
      writer = new AnnotatedReader(server.uri(), withPaddock);
      for (int i = 0; i < WARM_UP_ROUNDS; i++) {
        new VersionedRow("warm-" + i).read(reader, loadNanos);
        writer.clear();
      }
    }

    void clear() {
      int version = row.change();
      writer.clear();
      lastClearedVersion.accumulateAndGet(version, Math::max);
    }

    void read(int number) {
      int due = lastClearedVersion.get();
      long start = System.nanoTime();
      if (row.read(reader, loadNanos) < due) {
        staleReads.incrementAndGet();
      }
      millis[number] = (System.nanoTime() - start) / 1e6;
    }

    double meanMillis() {
      return Arrays.stream(millis).average().orElseThrow();
    }

    @Override
    public void close() {
      reader.close();
      writer.close();
      server.close();
    }
  }

  private final long loadNanos;
  private final int reads;

  private SpringClears(Scale scale) {
    this.loadNanos = MILLISECONDS.toNanos(scale.loadMillis());
    this.reads = scale.coldKeys() / 4;
  }

  static List<ResultLine> measure(Testbed testbed) throws InterruptedException {
    List<ResultLine> lines = new ArrayList<>();
    for (Rate rate : Rate.values()) {
      lines.addAll(new SpringClears(testbed.scale()).compare(rate));
    }
    return lines;
  }

  private List<ResultLine> compare(Rate rate) throws InterruptedException {
    try (Side ours = new Side(true);
        Side plain = new Side(false)) {
      Timeline timeline = new Timeline();
      plan(timeline, ours, rate);
      plan(timeline, plain, rate);
      timeline.play();
      Rows.Clears rows = Rows.clears(rate);
      return List.of(
          rows.loads().ofCounts(ours.row.loads(), plain.row.loads()),
          rows.staleReads().ofCounts(ours.staleReads.get(), plain.staleReads.get()),
          rows.mean().of(Pairs.of(ours.meanMillis(), plain.meanMillis())),
          rows.p99()
              .of(Pairs.of(Pairs.quantile(0.99, ours.millis), Pairs.quantile(0.99, plain.millis))));
    }
  }

  private void plan(Timeline timeline, Side side, Rate rate) {
    long gap = loadNanos / READS_PER_LOAD_TIME;
    for (int i = 0; i < reads; i++) {
      int number = i;
      timeline.scheduleAt(i * gap, () -> side.read(number));
    }
    SplittableRandom random = new SplittableRandom(SEED);
    double meanGap = rate.loadTimesApart * loadNanos;
    for (long due = 0; due < reads * gap; due += Math.round(meanGap * random.nextExponential())) {
      timeline.scheduleAt(due, side::clear);
    }
  }
}
