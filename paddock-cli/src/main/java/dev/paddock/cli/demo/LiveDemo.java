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
 * Runs one experiment at a time and streams its events as JSON objects. The property {@code t}
 * gives the type:
 *
 * <ul>
 *   <li>{@code begun}: a run starts, or restarts after a stall. Earlier events are obsolete.
 *   <li>{@code mark}: a timeline event of kind {@code k} in process {@code p} (-1 for the
 *       coordinator, in lane {@code c}). It lasted from {@code since} to {@code at}, in epoch
 *       microseconds. {@code v} identifies the load, and {@code d} gives details.
 *   <li>{@code row}: the result, in the format of {@code demo --json}.
 *   <li>{@code progress}, {@code error}: a message for the user.
 * </ul>
 *
 * <p>The next run reuses the servers and workers if it needs the same topology. Not thread-safe.
 */
public final class LiveDemo implements AutoCloseable {
  private final PrintStream progress = new PrintStream(new Lines(), true, UTF_8);
  private final ReentrantLock telling = new ReentrantLock();
  private @Nullable Consumer<String> ear;
  private boolean begun;
  private @Nullable Demo demo;
  private @Nullable Topology topology;
  private boolean clock;

  /** Returns the available experiments as a JSON array. */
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
   * Runs one experiment, reporting failures to the listener instead of throwing them.
   *
   * @param plan a validated plan
   * @param listener called from several threads, but never concurrently
   * @param stopped whether the run was canceled; canceling must also interrupt this thread
   * @throws InterruptedException if interrupted, after stopping the workers
   */
  public void run(LivePlan plan, Consumer<String> listener, BooleanSupplier stopped)
      throws InterruptedException {
    Experiment experiment = plan.toExperiment();
    Settings settings = plan.toSettings();
    listen(listener);
    try {
      Demo opened = open(plan, settings);
      // Redis clients may swallow an interrupt while they start or shut down.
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

  /** Forwards each printed line to the listener as a progress event. */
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
