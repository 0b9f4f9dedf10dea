/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.suite.cache.Herds;
import dev.paddock.benchmarks.suite.cache.Throughput;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.testbed.WorkerProcess;
import dev.paddock.testkit.internal.CommandCounter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Measures hits and a thundering herd through {@code @Cacheable}, with and without Paddock. */
public final class SpringAdoption {
  private static final List<Contender> CONTENDERS =
      List.of(Contender.ADOPTED, Contender.PLAIN_SPRING);

  private SpringAdoption() {}

  public static List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    List<ResultLine> lines = new ArrayList<>();
    try (WorkerProcess worker = testbed.startWorker()) {
      warmUp(testbed, worker, Contender.ADOPTED);
      lines.add(
          Rows.SPRING_HIT_1.of(
              Throughput.compare(
                  testbed, worker, Contender.ADOPTED, Contender.PLAIN_SPRING, 1, false)));
      lines.add(
          Rows.SPRING_HIT_16.of(
              Throughput.compare(
                  testbed, worker, Contender.ADOPTED, Contender.PLAIN_SPRING, 16, false)));
    }
    try (WorkerProcess worker = testbed.startWorker()) {
      Contender stale = Contender.ADOPTED_SERVING_STALE;
      warmUp(testbed, worker, stale);
      lines.add(
          Rows.SERVE_STALE_HIT.of(
              Throughput.compare(testbed, worker, stale, Contender.PLAIN_SPRING, 16, false)));
    }
    Pairs commands = new Pairs();
    commands.add(commandsPerHit(testbed, true), commandsPerHit(testbed, false));
    lines.add(Rows.SPRING_COMMANDS.of(commands));
    lines.add(measureHerdLoads(testbed));
    return lines;
  }

  /** Warms up for twice the usual time, because the JIT needs longer for Spring's call path. */
  static void warmUp(Testbed testbed, WorkerProcess worker, Contender contender)
      throws InterruptedException {
    Throughput.warmUp(
        worker, contender, Contender.PLAIN_SPRING, 2 * testbed.scale().warmUpMillis());
  }

  private static double commandsPerHit(Testbed testbed, boolean withPaddock)
      throws InterruptedException {
    int calls = testbed.scale().countedCalls();
    try (AnnotatedReader reader = new AnnotatedReader(testbed.server().uri(), withPaddock);
        CommandCounter counter = CommandCounter.on(testbed.server())) {
      reader.store("counted", Payload.value());
      reader.read("counted", Payload::value);
      Testbed.commandsWhenIdle(counter);
      counter.reset();
      for (int i = 0; i < calls; i++) {
        reader.read("counted", Payload::value);
      }
      return Testbed.commands(counter) / (double) calls;
    }
  }

  private static ResultLine measureHerdLoads(Testbed testbed)
      throws IOException, InterruptedException {
    Scale scale = testbed.scale();
    List<WorkerProcess> fleet = testbed.fleet(scale.processes());
    for (WorkerProcess worker : fleet) {
      for (Contender contender : CONTENDERS) {
        // Make one call to start the application, so that no JVM is late for the first herd.
        Herds.run(testbed, List.of(worker), contender, 1, 0);
      }
    }
    int ours = 0;
    int theirs = 0;
    for (int i = 0; i < scale.libraryRounds(); i++) {
      ours =
          Math.max(
              ours,
              Herds.run(testbed, fleet, Contender.ADOPTED, scale.callers(), scale.loadMillis())
                  .loads());
      theirs =
          Math.max(
              theirs,
              Herds.run(testbed, fleet, Contender.PLAIN_SPRING, scale.callers(), scale.loadMillis())
                  .loads());
    }
    Pairs loads = new Pairs();
    loads.add(ours, theirs);
    return Rows.SPRING_LOADS.of(loads);
  }
}
