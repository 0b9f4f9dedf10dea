/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.cli.common.Quoting;
import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.coordinator.WarmUp;
import dev.paddock.cli.demo.coordinator.WorkerPool;
import dev.paddock.cli.demo.experiments.ColdStartStats;
import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Experiments;
import dev.paddock.cli.demo.experiments.RunResult;
import dev.paddock.cli.demo.experiments.Verdicts;
import dev.paddock.cli.demo.measurement.Journal;
import dev.paddock.cli.demo.redis.CommandCounter;
import dev.paddock.cli.demo.redis.LocalServers;
import dev.paddock.cli.demo.redis.RedisAddress;
import dev.paddock.cli.demo.redis.RedisConnection;
import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.cli.process.Shutdown;
import dev.paddock.testkit.internal.WallClock;
import io.lettuce.core.RedisException;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanIterator;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Runs experiments in sequence and always cleans up, even after Ctrl-C. */
final class Demo implements AutoCloseable {
  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(2);

  /** The timeline event that starts a run. The lab (the web UI) discards earlier events. */
  static final String RUN_STARTED = "Begun";

  /** The timeline event for a step that prepares a run. The lab shows its detail as the status. */
  static final String STEP = "Step";

  private static final int MAX_RUN_ATTEMPTS = 5;

  private volatile Settings settings;
  private final Duration timeout;
  private final PrintStream progress;
  private final Journal journal;
  private final String prefix = "paddock-demo:" + Long.toString(WallClock.nowMicros(), 36) + ":";
  private final Object closeLock = new Object();
  private final Deque<AutoCloseable> toClose = new ArrayDeque<>();
  private final Thread shutdownHook = new Thread(this::closeAtExit, "paddock-demo-exit");
  private final RedisConnection redis;
  private final @Nullable LocalServers servers;
  private final @Nullable CommandCounter commandCounter;
  private final WorkerPool pool;
  private volatile @Nullable WorkerPool poolToKill;
  private List<WarmUp> warmUps = List.of();

  /** Whether every running worker has been through the current {@link #warmUps}. */
  private boolean warmedUp;

  /** The number of runs that {@link LiveDemo} has started. It keeps cache names unique. */
  private int runCount;

  Demo(Settings settings, Duration timeout, PrintStream progress) {
    this(settings, timeout, progress, new Journal(), false);
  }

  /**
   * Connects to Redis, first starting it unless the user supplied a URI. An experiment that exceeds
   * {@code timeout} is aborted and fails.
   */
  Demo(
      Settings settings,
      Duration timeout,
      PrintStream progress,
      Journal journal,
      boolean adjustableClock) {
    this.settings = settings;
    this.journal = journal;
    this.timeout = timeout;
    this.progress = progress;
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    try {
      String userUri = settings.redisUri();
      servers = userUri == null ? closeLater(startServers(adjustableClock)) : null;
      String uri = servers == null ? String.valueOf(userUri) : servers.uri();
      if (servers == null) {
        RedisAddress.checkConnection(uri);
      } else {
        RedisAddress.awaitLocalServer(uri, STARTUP_TIMEOUT);
      }
      redis = closeLater(RedisConnection.connect(uri));
      if (servers == null) {
        closeLater(this::removeKeys);
      }
      commandCounter = openCommandCounter();
      List<Long> pids = servers == null ? List.of() : servers.pids();
      pool = closeLater(new WorkerPool(journal, progress, uri, prefix, pids));
      poolToKill = pool;
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private LocalServers startServers(boolean adjustableClock) {
    Topology topology = settings.topology();
    String step =
        topology == Topology.STANDALONE
            ? "Starting Redis."
            : "Starting Redis: " + topology.description() + ".";
    progress.println(step);
    reportStep(step);
    try {
      return adjustableClock ? LocalServers.startWithClock() : LocalServers.start(topology);
    } catch (DemoException e) {
      throw new DemoException("Redis can't be started: " + e.getMessage(), e);
    }
  }

  private void reportStep(String text) {
    journal.addToTimeline(Journal.COORDINATOR, "", STEP, text);
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    synchronized (closeLock) {
      toClose.push(resource);
    }
    return resource;
  }

  private @Nullable CommandCounter openCommandCounter() {
    try {
      return closeLater(CommandCounter.open(redis, servers != null, prefix));
    } catch (DemoException | RedisException e) {
      progress.println(Quoting.printableLines("Redis commands are not counted: " + e.getMessage()));
      return null;
    }
  }

  /** Returns the Redis version, followed by the topology unless it is a single server. */
  String redisVersion() {
    String topology =
        servers != null
            ? settings.topology() == Topology.STANDALONE ? "" : settings.topology().description()
            : switch (redis.kind()) {
              case SERVER -> "";
              case SENTINEL -> "a Sentinel-managed primary";
              case CLUSTER -> "a cluster";
            };
    return redis.version() + (topology.isEmpty() ? "" : " (" + topology + ")");
  }

  /**
   * Runs one experiment, reusing the servers and workers. The workers warm up again, because
   * earlier runs may have used other strategies. The topology must be the same as in earlier runs.
   */
  Row run(Experiment experiment, Settings sizes) throws IOException, InterruptedException {
    applySettings(experiment.effectiveSettings(sizes));
    runCount++;
    warmUps = WarmUp.of(experiment.strategies(), settings);
    warmedUp = false;
    return runRepetitions(experiment);
  }

  private void applySettings(Settings sizes) {
    settings = sizes;
    pool.shrinkTo(sizes.processes());
  }

  List<Row> run(List<Experiment> experiments) throws IOException, InterruptedException {
    List<Row> rows = new ArrayList<>();
    Settings given = settings;
    warmUps = WarmUp.of(Experiments.strategiesOf(experiments), settings);
    progress.printf("Starting %d processes.%n", settings.processes());
    prepareWorkers();
    for (int i = 0; i < experiments.size(); i++) {
      Experiment experiment = experiments.get(i);
      applySettings(experiment.effectiveSettings(given));
      progress.printf("[%d/%d] %s ", i + 1, experiments.size(), experiment.name());
      progress.flush();
      long startNanos = System.nanoTime();
      Row row = runRepetitions(experiment);
      progress.printf(
          Locale.ROOT,
          "%s (%.1f s)%n",
          row.met() ? "as expected" : "NOT AS EXPECTED",
          (System.nanoTime() - startNanos) / 1e9);
      rows.add(row);
    }
    return rows;
  }

  private Row runRepetitions(Experiment experiment) throws IOException, InterruptedException {
    int met = 0;
    RunResult shown = null;
    for (int n = 1; n <= settings.repeat(); n++) {
      RunResult runResult = runWithStallRetries(experiment, runCount + n);
      if (settings.repeat() > 1) {
        progress.print(runResult.verdict().met() ? "." : "!");
        progress.flush();
      }
      if (runResult.verdict().met()) {
        met++;
      }
      if (shown == null || severity(runResult) > severity(shown) || severity(shown) == 0) {
        shown = runResult;
      }
    }
    if (shown == null) {
      throw new IllegalArgumentException("nothing was run");
    }
    return toRow(experiment, shown, met);
  }

  /**
   * Ranks repeated runs so that the report shows the first failure, or else the first missed
   * target, or else the last run.
   */
  private static int severity(RunResult runResult) {
    ColdStartStats stats = runResult.coldStart();
    return !runResult.verdict().met() ? 2 : stats != null && stats.missedTarget() != null ? 1 : 0;
  }

  private Row toRow(Experiment experiment, RunResult runResult, int met) {
    String observed = runResult.verdict().observed();
    if (settings.repeat() > 1) {
      observed =
          met
              + " of "
              + settings.repeat()
              + " times as expected; "
              + List.of("last: ", "first miss: ", "first failure: ").get(severity(runResult))
              + observed;
    }
    return new Row(
        experiment.name(),
        settings.processes(),
        settings.totalCallers(),
        runResult.loads(),
        runResult.peakConcurrency(),
        runResult.staleAnswers(),
        runResult.waits(),
        runResult.redisCommands(),
        experiment.expectedOutcome(settings),
        observed,
        runResult.verdict().met(),
        runResult.coldStart(),
        runResult.handWritten());
  }

  /**
   * Runs an experiment, and retries it if it may have failed only because a worker stalled. Such a
   * failure proves nothing: a stalled worker is expected to lose its lease, and callers that start
   * late cause no stampede because the value is already loaded.
   */
  private RunResult runWithStallRetries(Experiment experiment, int repetition)
      throws IOException, InterruptedException {
    RunResult runResult = runOnce(experiment, "-" + repetition);
    int run = 1;
    while (run < MAX_RUN_ATTEMPTS && isInconclusive(runResult)) {
      progress.printf("(%d ms stall) ", runResult.longestStallMillis());
      runResult = runOnce(experiment, "-" + repetition + "-" + run);
      run++;
    }
    return run == 1
        ? runResult
        : runResult.with(
            isInconclusive(runResult)
                ? Verdicts.inconclusiveRemark(run, runResult.longestStallMillis())
                : Verdicts.retriedRemark(run));
  }

  private boolean isInconclusive(RunResult runResult) {
    return !runResult.verdict().met()
        && runResult.verdict().explainedByStall()
        && runResult.longestStallMillis() > settings.leaseMillis() / 3;
  }

  private RunResult runOnce(Experiment experiment, String suffix)
      throws IOException, InterruptedException {
    try {
      if (!experiment.strategies().isEmpty()) {
        prepareWorkers();
      }
      journal.reset(experiment.name(), timeout.plusMillis(settings.longestQueueMillis()));
      journal.addToTimeline(Journal.COORDINATOR, "", RUN_STARTED, experiment.name());
      return experiment.run(
          new ExperimentContext(
              settings, pool, journal, redis.commands(), servers, prefix, commandCounter, suffix));
    } catch (DemoException | RedisException e) {
      // Check for an interrupt first, because Lettuce reports it as a RedisException.
      if (Thread.interrupted() || Shutdown.isImminent()) {
        throw new InterruptedException("the demo is shutting down");
      }
      // Kill the workers, because their state is unknown. The next run starts new ones.
      pool.killAllWithoutWaiting();
      return RunResult.aborted(String.valueOf(e.getMessage()));
    }
  }

  private void prepareWorkers() throws IOException, InterruptedException {
    List<Integer> missing = pool.missing(settings.processes());
    if (missing.isEmpty() && warmedUp) {
      return;
    }
    journal.reset("process startup", STARTUP_TIMEOUT);
    if (!missing.isEmpty()) {
      reportStep("Starting the processes.");
      pool.startAll(missing);
    }
    ExperimentContext context =
        new ExperimentContext(
            settings,
            pool,
            journal,
            redis.commands(),
            servers,
            prefix,
            null,
            "-" + WallClock.nowMicros());
    reportStep("Warming up the processes.");
    journal.startPhase("the warm-up", STARTUP_TIMEOUT);
    context.warmUp(warmUps);
    warmedUp = true;
  }

  private void removeKeys() {
    // Lease and permit keys start with "pdk:", so they need their own patterns.
    for (String pattern :
        List.of(prefix + "*", "pdk:*:" + prefix + "*", "pdk:limit:{" + prefix + "*")) {
      ScanIterator<String> keys =
          ScanIterator.scan(redis.commands(), ScanArgs.Builder.matches(pattern).limit(1000));
      while (keys.hasNext()) {
        redis.commands().unlink(keys.next());
      }
    }
  }

  @Override
  public void close() {
    if (Shutdown.isInProgress()) {
      // The shutdown hook does the cleanup.
      return;
    }
    closeAll();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      return;
    }
  }

  /**
   * Kills the workers at JVM shutdown, and removes the demo's keys from a user-supplied Redis.
   * Servers that the demo started are stopped by their own shutdown hooks.
   */
  private void closeAtExit() {
    WorkerPool workers = poolToKill;
    if (workers != null) {
      workers.killAllAndShutDown();
    }
    if (settings.redisUri() != null) {
      closeAll();
    }
  }

  private void closeAll() {
    synchronized (closeLock) {
      while (!toClose.isEmpty()) {
        AutoCloseable next = toClose.pop();
        try {
          next.close();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        } catch (Exception e) {
          progress.println(Quoting.printableLines("Cleaning up: " + e.getMessage()));
        }
      }
    }
  }
}
