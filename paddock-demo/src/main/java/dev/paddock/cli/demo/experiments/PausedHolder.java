/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.coordinator.Round;
import dev.paddock.cli.demo.coordinator.WorkerProcess;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An experiment that pauses the loading process until another process takes over its lease. The
 * paused process then resumes and tries to store its value. Both orders are tested: the new holder
 * stores its value first, or the resumed process does.
 */
final class PausedHolder implements Experiment {
  @Override
  public String name() {
    return "paddock-paused";
  }

  @Override
  public String summary() {
    return "the loading process is paused until its lease expires (SIGSTOP), then resumes";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "the late result never replaces a newer value: it is rejected if it comes second, and"
        + " stored if it comes first";
  }

  @Override
  public Set<Strategy> strategies() {
    return Set.of(Strategy.PADDOCK_FRESH);
  }

  @Override
  public RunResult run(ExperimentContext context) throws IOException, InterruptedException {
    context.startCountingCommands();
    PhaseResult after = run(context, context.cacheSpec(name() + "-after"), true);
    PhaseResult before = run(context, context.cacheSpec(name() + "-before"), false);
    @Nullable Long commands = context.commandCount();
    List<Load> loads = new ArrayList<>(after.loads());
    loads.addAll(before.loads());
    List<WorkerMessage.ReadResult> readResults = new ArrayList<>(after.readResults());
    readResults.addAll(before.readResults());
    return RunResult.of(
        loads,
        readResults,
        after.outdatedReads() + before.outdatedReads(),
        commands,
        Math.max(after.longestStallMillis(), before.longestStallMillis()),
        Verdicts.paddockPausedHolder(
            loads.size(),
            after.lateFillOutcome(),
            before.lateFillOutcome(),
            after.newestStored() && before.newestStored(),
            after.outdatedReads() + before.outdatedReads()));
  }

  private static PhaseResult run(ExperimentContext context, CacheSpec spec, boolean newerFirst)
      throws IOException, InterruptedException {
    context.blockLoads();
    context.seedExpired(Strategy.PADDOCK_FRESH, spec);
    Round round = context.readOnce(Strategy.PADDOCK_FRESH, spec);
    Load paused = context.awaitLoadStart(spec, 1);
    round.awaitReadsStarted();
    WorkerProcess holder = context.worker(paused.process());
    holder.pause();
    // Wait for the second load, which starts once the paused holder's lease has expired.
    Load newer = context.awaitLoadStart(spec, 2);
    String lateFill;
    if (newerFirst) {
      context.unblockLoads(paused.version());
      context.awaitFills(spec, 1);
      holder.resume();
      context.unblockLoads();
      lateFill = context.awaitFills(spec, 2).get(1);
    } else {
      holder.resume();
      context.unblockLoads(newer.version());
      lateFill = context.awaitFills(spec, 1).get(0);
      context.unblockLoads();
      context.awaitFills(spec, 2);
    }
    Round.Result first = round.await();
    List<Load> loads = context.loads(spec);
    long newest = loads.get(loads.size() - 1).version();
    boolean newestStored = context.storedVersion(newer.process(), spec) == newest;
    Round.Result later = context.readOnce(Strategy.PADDOCK_FRESH, spec).await();
    int outdatedReads =
        (int) later.readResults().stream().filter(a -> a.version() != newest).count();
    List<WorkerMessage.ReadResult> readResults = new ArrayList<>(first.readResults());
    readResults.addAll(later.readResults());
    return new PhaseResult(
        loads,
        readResults,
        lateFill,
        newestStored,
        outdatedReads,
        Math.max(first.longestStallMillis(), later.longestStallMillis()));
  }

  private record PhaseResult(
      List<Load> loads,
      List<WorkerMessage.ReadResult> readResults,
      String lateFillOutcome,
      boolean newestStored,
      int outdatedReads,
      long longestStallMillis) {}
}
