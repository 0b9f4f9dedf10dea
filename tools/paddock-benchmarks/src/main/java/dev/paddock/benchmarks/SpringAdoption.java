/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import dev.paddock.testkit.CommandCounter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Measures hits and a thundering herd through {@code @Cacheable}, with and without Paddock. */
final class SpringAdoption {
  private static final List<Way> SIDES = List.of(Way.ADOPTED, Way.ANNOTATED);

  private SpringAdoption() {}

  static List<Line> measure(Bench bench) throws IOException, InterruptedException {
    List<Line> lines = new ArrayList<>();
    try (WorkerProcess worker = bench.startWorker()) {
      warm(bench, worker, Way.ADOPTED);
      lines.add(
          Rows.SPRING_1.of(
              Throughput.compare(bench, worker, Way.ADOPTED, Way.ANNOTATED, 1, false)));
      lines.add(
          Rows.SPRING_16.of(
              Throughput.compare(bench, worker, Way.ADOPTED, Way.ANNOTATED, 16, false)));
    }
    Pairs commands = new Pairs();
    commands.add(commandsPerHit(bench, true), commandsPerHit(bench, false));
    lines.add(Rows.SPRING_COMMANDS.of(commands));
    lines.add(herd(bench));
    return lines;
  }

  /** Warms up for twice the usual time, because the JIT needs longer for Spring's call path. */
  static void warm(Bench bench, WorkerProcess worker, Way way) throws InterruptedException {
    Throughput.warm(worker, way, Way.ANNOTATED, 2 * bench.scale().warmMillis());
  }

  private static double commandsPerHit(Bench bench, boolean withPaddock)
      throws InterruptedException {
    int calls = bench.scale().countedCalls();
    try (AnnotatedReader reader = new AnnotatedReader(bench.server().uri(), withPaddock);
        CommandCounter counter = CommandCounter.on(bench.server())) {
      reader.store("counted", Worker.value());
      reader.read("counted", Worker::value);
      Bench.commandsAtRest(counter);
      counter.reset();
      for (int i = 0; i < calls; i++) {
        reader.read("counted", Worker::value);
      }
      return Bench.commands(counter) / (double) calls;
    }
  }

  private static Line herd(Bench bench) throws IOException, InterruptedException {
    Scale scale = bench.scale();
    List<WorkerProcess> fleet = bench.fleet(scale.processes());
    for (WorkerProcess worker : fleet) {
      for (Way way : SIDES) {
        // Starts the application, so that all JVMs take part in the first herd.
        Herds.run(bench, List.of(worker), way, 1, 0);
      }
    }
    int ours = 0;
    int theirs = 0;
    for (int i = 0; i < scale.libraryRounds(); i++) {
      ours =
          Math.max(
              ours,
              Herds.run(bench, fleet, Way.ADOPTED, scale.callers(), scale.loadMillis()).loads());
      theirs =
          Math.max(
              theirs,
              Herds.run(bench, fleet, Way.ANNOTATED, scale.callers(), scale.loadMillis()).loads());
    }
    Pairs loads = new Pairs();
    loads.add(ours, theirs);
    return Rows.springLoads(scale).of(loads);
  }
}
