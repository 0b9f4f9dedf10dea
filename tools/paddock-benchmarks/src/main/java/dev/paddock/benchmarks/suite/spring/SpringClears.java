/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.workload.ClearRate;
import dev.paddock.benchmarks.workload.Timeline;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Measures reads of a key while another instance clears the cache at random intervals. Paddock and
 * plain Spring get the same calls at the same time, each on its own Redis.
 */
public final class SpringClears {
  private static final int READS_PER_LOAD_TIME = 20;
  private static final int WARM_UP_ROUNDS = 5;
  private static final long SEED = 1;

  private final class Fixture implements AutoCloseable {
    final RedisServerProcess server = RedisServerProcess.start();
    final VersionedRow row = new VersionedRow("page");
    final AtomicInteger lastClearedVersion = new AtomicInteger();
    final AtomicInteger staleReads = new AtomicInteger();
    final double[] readMillis = new double[reads];
    final AnnotatedReader reader;
    final AnnotatedReader writer;

    /** The instances share no threads, because a thread that has just cleared loads by itself. */
    final ExecutorService writerThreads = Executors.newCachedThreadPool();

    Fixture(boolean withPaddock) {
      reader = new AnnotatedReader(server.uri(), withPaddock);
      writer = new AnnotatedReader(server.uri(), withPaddock);
      for (int i = 0; i < WARM_UP_ROUNDS; i++) {
        new VersionedRow("warm-" + i).read(reader, loadNanos);
        writer.clear();
      }
    }

    void clear() {
      int version = row.incrementVersion();
      CompletableFuture.runAsync(writer::clear, writerThreads).join();
      lastClearedVersion.accumulateAndGet(version, Math::max);
    }

    void read(int number) {
      int due = lastClearedVersion.get();
      long start = System.nanoTime();
      if (row.read(reader, loadNanos) < due) {
        staleReads.incrementAndGet();
      }
      readMillis[number] = (System.nanoTime() - start) / 1e6;
    }

    double meanMillis() {
      return Arrays.stream(readMillis).average().orElseThrow();
    }

    @Override
    public void close() {
      writerThreads.shutdown();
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

  public static List<ResultLine> measure(Testbed testbed) throws InterruptedException {
    List<ResultLine> lines = new ArrayList<>();
    for (ClearRate rate : ClearRate.values()) {
      lines.addAll(new SpringClears(testbed.scale()).compare(rate));
    }
    return lines;
  }

  private List<ResultLine> compare(ClearRate rate) throws InterruptedException {
    try (Fixture ours = new Fixture(true);
        Fixture plain = new Fixture(false)) {
      Timeline timeline = new Timeline();
      scheduleCalls(timeline, ours, rate);
      scheduleCalls(timeline, plain, rate);
      timeline.play();
      Rows.Clears rows = Rows.clears(rate);
      return List.of(
          rows.loads().ofCounts(ours.row.loads(), plain.row.loads()),
          rows.staleReads().ofCounts(ours.staleReads.get(), plain.staleReads.get()),
          rows.mean().of(Pairs.of(ours.meanMillis(), plain.meanMillis())),
          rows.p99()
              .of(
                  Pairs.of(
                      Pairs.quantile(0.99, ours.readMillis),
                      Pairs.quantile(0.99, plain.readMillis))));
    }
  }

  private void scheduleCalls(Timeline timeline, Fixture side, ClearRate rate) {
    long gap = loadNanos / READS_PER_LOAD_TIME;
    for (int i = 0; i < reads; i++) {
      int number = i;
      timeline.scheduleAt(i * gap, () -> side.read(number));
    }
    SplittableRandom random = new SplittableRandom(SEED);
    double meanGap = rate.intervalInLoadTimes() * loadNanos;
    for (long due = 0; due < reads * gap; due += Math.round(meanGap * random.nextExponential())) {
      timeline.scheduleAt(due, side::clear);
    }
  }
}
