/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Experiments;
import dev.paddock.cli.demo.measurement.Journal;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.cli.process.Json;
import io.lettuce.core.RedisException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one experiment at a time and streams its events. {@link LiveEvent#t} gives the type:
 *
 * <ul>
 *   <li>{@code begun}: a run starts, or restarts after a stall. Earlier events are obsolete.
 *   <li>{@code mark}: a timeline event of kind {@code k} in process {@code p} (-1 for the
 *       coordinator, in lane {@code c}). It lasted from {@code since} to {@code at}, in epoch
 *       microseconds. {@code v} identifies the load, and {@code d} gives details.
 *   <li>{@code row}: the result, in the format of {@code demo --json}.
 *   <li>{@code progress}: the step that now prepares the run, or its next attempt.
 *   <li>{@code error}: why the run failed.
 * </ul>
 *
 * <p>The next run reuses the servers and workers if it needs the same kind of servers. Not
 * thread-safe.
 */
public final class LiveDemo implements AutoCloseable {
  private final Object listenerLock = new Object();
  private @Nullable Consumer<LiveEvent> currentListener;
  private boolean runStarted;
  private @Nullable Demo demo;
  private @Nullable Topology topology;
  private boolean adjustableClock;

  public static String experimentsJson() {
    List<ExperimentInfo> entries = new ArrayList<>();
    for (Experiment each : Experiments.all()) {
      entries.add(
          new ExperimentInfo(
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
              each.hasFixedSettings(),
              each.usesConnectionLimit()));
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
  public void run(LivePlan plan, Consumer<LiveEvent> listener, BooleanSupplier stopped)
      throws InterruptedException {
    Experiment experiment = plan.toExperiment();
    Settings settings = plan.toSettings();
    setListener(listener);
    try {
      Demo opened = open(plan, settings);
      // Check the stop flag too: Redis clients may swallow an interrupt while they start or stop.
      if (Thread.interrupted() || stopped.getAsBoolean()) {
        throw new InterruptedException("stopped");
      }
      Row row = opened.run(experiment, settings);
      emit(new ResultLine("row", row));
    } catch (StoreException
        | PaddockInterruptedException
        | RedisException
        | DemoException
        | IOException e) {
      // Check for an interrupt, which Redis clients report through their own exceptions.
      boolean interrupted = Thread.interrupted();
      close();
      if (interrupted) {
        throw new InterruptedException("stopped");
      }
      emit(new LiveEvent.Message("error", String.valueOf(e.getMessage())));
    } catch (InterruptedException e) {
      close();
      throw e;
    } finally {
      setListener(null);
    }
  }

  private Demo open(LivePlan plan, Settings settings) {
    if (demo != null && topology == settings.topology() && adjustableClock == plan.movesClock()) {
      return demo;
    }
    if (demo != null) {
      emitStep("Stopping the servers of the previous run.");
      close();
    }
    Demo opened =
        new Demo(
            settings,
            DemoCommand.timeout(settings),
            // Discard the text for a terminal. The lab gets its steps through the journal.
            new PrintStream(OutputStream.nullOutputStream(), false, UTF_8),
            new Journal(this::onEntry),
            plan.movesClock());
    demo = opened;
    topology = settings.topology();
    adjustableClock = plan.movesClock();
    return opened;
  }

  private void setListener(@Nullable Consumer<LiveEvent> listener) {
    synchronized (listenerLock) {
      currentListener = listener;
      runStarted = false;
    }
  }

  private void onEntry(Journal.Entry entry) {
    WorkerMessage message = entry.message();
    int process = entry.process();
    if (message instanceof WorkerMessage.TimelineEvent mark) {
      if (mark.kind().equals(Demo.RUN_STARTED)) {
        emitRunStarted(mark.atMicros());
      } else if (mark.kind().equals(Demo.STEP)) {
        emitStep(String.valueOf(mark.detail()));
      } else {
        emitIfStarted(
            new EventLine(
                "mark",
                process,
                mark.cacheName(),
                mark.kind(),
                mark.atMicros(),
                mark.sinceMicros(),
                mark.version(),
                mark.detail()));
      }
    } else if (message instanceof WorkerMessage.LoadBegan load) {
      emitIfStarted(
          new EventLine(
              "mark",
              process,
              load.cacheName(),
              "LoadBegan",
              load.atMicros(),
              load.requestedMicros(),
              load.version(),
              null));
    } else if (message instanceof WorkerMessage.LoadEnded load) {
      emitIfStarted(
          new EventLine(
              "mark",
              process,
              load.cacheName(),
              "LoadEnded",
              load.atMicros(),
              0,
              load.version(),
              load.failed() ? "failed" : null));
    } else if (message instanceof WorkerMessage.Invalidated done) {
      emitIfStarted(
          new EventLine(
              "mark",
              process,
              done.cacheName(),
              "Invalidated",
              done.returnedMicros(),
              done.beganMicros(),
              0,
              null));
    }
  }

  private void emitStep(String text) {
    synchronized (listenerLock) {
      // Keep the warm-up before a retry off the timeline.
      runStarted = false;
      emit(new LiveEvent.Message("progress", text));
    }
  }

  private void emitRunStarted(long atMicros) {
    synchronized (listenerLock) {
      runStarted = true;
      emit(new StartLine("begun", atMicros));
    }
  }

  private void emitIfStarted(EventLine line) {
    synchronized (listenerLock) {
      if (runStarted) {
        emit(line);
      }
    }
  }

  private void emit(LiveEvent event) {
    synchronized (listenerLock) {
      if (currentListener != null) {
        currentListener.accept(event);
      }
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

  private record ExperimentInfo(
      String name,
      String summary,
      List<String> topologies,
      String group,
      String workload,
      String workloadDescription,
      boolean fixedSizes,
      boolean limitsSource) {}

  private record StartLine(String t, long at) implements LiveEvent {}

  private record ResultLine(String t, Row row) implements LiveEvent {}

  private record EventLine(
      String t, int p, String c, String k, long at, long since, long v, @Nullable String d)
      implements LiveEvent {}
}
