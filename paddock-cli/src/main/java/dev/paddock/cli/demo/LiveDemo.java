/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.cli.process.Json;
import io.lettuce.core.RedisException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The demo, one run at a time, with all that happens told as it happens: one JSON object for each
 * thing. Its property {@code t} says what it is:
 *
 * <ul>
 *   <li>{@code begun}: a run begins, or begins anew because a stall had spoilt it; nothing before
 *       it counts.
 *   <li>{@code mark}: something happened, in process {@code p} (-1: in the coordinator, on the lane
 *       {@code c}), of kind {@code k}, at {@code at}, which began at {@code since} (microseconds
 *       since 1970), about load {@code v}, with detail {@code d}.
 *   <li>{@code row}: what came of it, as {@code demo --json} has it.
 *   <li>{@code progress}, {@code error}: words.
 * </ul>
 *
 * <p>Servers and processes are kept for the next run if that needs the same servers. To be used by
 * one thread.
 */
public final class LiveDemo implements AutoCloseable {
  private final PrintStream progress = new PrintStream(new Lines(), true, UTF_8);
  private final ReentrantLock telling = new ReentrantLock();
  private @Nullable Consumer<String> ear;
  private boolean begun;
  private @Nullable Demo demo;
  private @Nullable Topology topology;
  private boolean clock;

  /** Makes one that has not started anything yet. */
  public LiveDemo() {}

  /**
   * Lists what can be run.
   *
   * @return a JSON array: name, summary, topologies, group, workload, whether callers, load time
   *     and lease are fixed, and whether the source's connections can be limited
   */
  public static String catalogue() {
    List<Entry> entries = new ArrayList<>();
    for (Experiment each : Catalogue.all()) {
      entries.add(
          new Entry(
              each.name(),
              each.summary(),
              each.topologies().stream().sorted().map(Topology::option).toList(),
              each.strategies().isEmpty()
                  ? "leases"
                  : each.strategies().stream().anyMatch(Strategy::isPaddock)
                      ? "paddock"
                      : "recipes",
              each.workload().title,
              each.workload().description,
              each.hasFixedSizes(),
              each.limitsSource()));
    }
    return Json.write(entries);
  }

  /**
   * Runs one experiment. What goes wrong with it is told, not thrown.
   *
   * @param plan which one; checked
   * @param listener is told, by several threads, one at a time
   * @param stopped whether it is to end; who makes it so interrupts the thread too
   * @throws InterruptedException if the thread was interrupted: the processes have been ended
   */
  public void run(LivePlan plan, Consumer<String> listener, BooleanSupplier stopped)
      throws InterruptedException {
    Experiment experiment = plan.toExperiment();
    Settings settings = plan.toSettings();
    listen(listener);
    try {
      Demo opened = open(plan, settings);
      // An interrupt may get lost in clients while they start and shut down.
      if (Thread.interrupted() || stopped.getAsBoolean()) {
        throw new InterruptedException("stopped");
      }
      Row row = opened.run(experiment, settings);
      tell(new RowLine("row", row));
    } catch (StoreException
        | PaddockInterruptedException
        | RedisException
        | DemoException
        | IOException e) {
      // Clients turn an interrupt into exceptions of their own.
      boolean interrupted = Thread.interrupted();
      close();
      if (interrupted) {
        throw new InterruptedException("stopped");
      }
      tell(new Words("error", String.valueOf(e.getMessage())));
    } catch (InterruptedException e) {
      close();
      throw e;
    } finally {
      listen(null);
    }
  }

  private Demo open(LivePlan plan, Settings settings) {
    if (demo != null && topology == settings.topology() && clock == plan.movesClock()) {
      return demo;
    }
    close();
    Demo opened =
        new Demo(
            settings,
            DemoCommand.limit(settings),
            progress,
            new Journal(this::watch),
            plan.movesClock());
    demo = opened;
    topology = settings.topology();
    clock = plan.movesClock();
    return opened;
  }

  private void listen(@Nullable Consumer<String> listener) {
    telling.lock();
    try {
      ear = listener;
      begun = false;
    } finally {
      telling.unlock();
    }
  }

  private void watch(Journal.Entry entry) {
    Report report = entry.report();
    int process = entry.process();
    if (report instanceof Report.Mark mark) {
      if (mark.kind().equals(Demo.BEGUN)) {
        begin(mark.atMicros());
      } else {
        tellOfRun(
            new MarkLine(
                "mark",
                process,
                mark.cell(),
                mark.kind(),
                mark.atMicros(),
                mark.sinceMicros(),
                mark.version(),
                mark.detail()));
      }
    } else if (report instanceof Report.LoadBegan load) {
      tellOfRun(
          new MarkLine(
              "mark",
              process,
              load.cell(),
              "LoadBegan",
              load.atMicros(),
              load.askedMicros(),
              load.version(),
              null));
    } else if (report instanceof Report.LoadEnded load) {
      tellOfRun(
          new MarkLine(
              "mark",
              process,
              load.cell(),
              "LoadEnded",
              load.atMicros(),
              0,
              load.version(),
              load.failed() ? "failed" : null));
    } else if (report instanceof Report.Invalidated done) {
      tellOfRun(
          new MarkLine(
              "mark",
              process,
              done.cell(),
              "Invalidated",
              done.returnedMicros(),
              done.beganMicros(),
              0,
              null));
    }
  }

  private void begin(long atMicros) {
    telling.lock();
    try {
      begun = true;
      tell(new Begun("begun", atMicros));
    } finally {
      telling.unlock();
    }
  }

  private void tellOfRun(MarkLine line) {
    telling.lock();
    try {
      if (begun) {
        tell(line);
      }
    } finally {
      telling.unlock();
    }
  }

  private void tell(Object line) {
    telling.lock();
    try {
      if (ear != null) {
        ear.accept(Json.write(line));
      }
    } finally {
      telling.unlock();
    }
  }

  @Override
  public void close() {
    Demo open = demo;
    demo = null;
    if (open != null) {
      open.close();
    }
  }

  private record Entry(
      String name,
      String summary,
      List<String> topologies,
      String group,
      String workload,
      String workloadDescription,
      boolean fixedSizes,
      boolean limitsSource) {}

  private record Begun(String t, long at) {}

  private record Words(String t, String text) {}

  private record RowLine(String t, Row row) {}

  private record MarkLine(
      String t, int p, String c, String k, long at, long since, long v, @Nullable String d) {}

  /** Takes what is printed, and tells of each line. */
  private final class Lines extends OutputStream {
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();

    @Override
    public void write(int b) {
      if (b == '\n') {
        String text = line.toString(UTF_8).strip();
        line.reset();
        if (!text.isEmpty()) {
          tell(new Words("progress", text));
        }
      } else {
        line.write(b);
      }
    }
  }
}
