/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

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
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** Runs experiments in sequence and always cleans up, even after Ctrl-C. */
final class Demo implements AutoCloseable {
  private static final Duration START_LIMIT = Duration.ofMinutes(2);

  /** The timeline event that starts a run. The lab discards earlier events. */
  static final String BEGUN = "Begun";

  /** The maximum number of attempts in {@link #runUnlessStalled}. */
  private static final int RUNS_MAX = 5;

  private volatile Settings settings;
  private final Duration limit;
  private final PrintStream progress;
  private final Journal journal;
  private final String prefix = "paddock-demo:" + Long.toString(WallClock.micros(), 36) + ":";
  private final ReentrantLock closing = new ReentrantLock();
  private final Deque<AutoCloseable> toClose = new ArrayDeque<>();
  private final Thread atExit = new Thread(this::closeAtExit, "paddock-demo-exit");
  private final Redis redis;
  private final @Nullable OwnServers servers;
  private final @Nullable CommandMeter meter;
  private final Fleet fleet;
  private volatile @Nullable Fleet toKill;
  private List<WarmUp> warmUps = List.of();

  /** Counts runs, to give each a unique cache name. */
  private int runs;

  Demo(Settings settings, Duration limit, PrintStream progress) {
    this(settings, limit, progress, new Journal(), false);
  }

  /**
   * Connects to Redis, first starting it unless the user supplied a URI.
   *
   * @param limit the time after which an experiment is aborted and fails
   * @param clock whether to start a server with an adjustable clock
   */
  Demo(Settings settings, Duration limit, PrintStream progress, Journal journal, boolean clock) {
    this.settings = settings;
    this.journal = journal;
    this.limit = limit;
    this.progress = progress;
    Runtime.getRuntime().addShutdownHook(atExit);
    try {
      String theirs = settings.redisUri();
      servers = theirs == null ? closeLater(startServers(clock)) : null;
      String uri = servers == null ? String.valueOf(theirs) : servers.uri();
      if (servers == null) {
        RedisAddress.check(uri);
      } else {
        RedisAddress.awaitOwn(uri, START_LIMIT);
      }
      redis = closeLater(Redis.connect(uri));
      if (servers == null) {
        closeLater(this::removeKeys);
      }
      meter = openMeter();
      List<Long> pids = servers == null ? List.of() : servers.pids();
      fleet = closeLater(new Fleet(journal, progress, uri, prefix, pids));
      toKill = fleet;
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private OwnServers startServers(boolean clock) {
    Topology topology = settings.topology();
    progress.println(
        topology == Topology.STANDALONE
            ? "Starting Redis."
            : "Starting Redis: " + topology.description() + ".");
    try {
      return clock ? OwnServers.startWithClock() : OwnServers.start(topology);
    } catch (DemoException e) {
      throw new DemoException(
          "Redis can't be started (use an existing one with --redis URI): " + e.getMessage(), e);
    }
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    closing.lock();
    try {
      toClose.push(resource);
    } finally {
      closing.unlock();
    }
    return resource;
  }

  private @Nullable CommandMeter openMeter() {
    try {
      return closeLater(CommandMeter.open(redis, servers != null, prefix));
    } catch (DemoException | RedisException e) {
      progress.println("Redis commands are not counted: " + e.getMessage());
      return null;
    }
  }

  /** Returns the Redis version, followed by the topology unless it is a single server. */
  String redisVersion() {
    String arrangement =
        servers != null
            ? settings.topology() == Topology.STANDALONE ? "" : settings.topology().description()
            : switch (redis.kind()) {
              case SERVER -> "";
              case SENTINEL -> "a Sentinel-managed primary";
              case CLUSTER -> "a cluster";
            };
    return redis.version() + (arrangement.isEmpty() ? "" : " (" + arrangement + ")");
  }

  /** Runs one experiment, reusing the servers and workers. The topology must not change. */
  Row run(Experiment experiment, Settings sizes) throws IOException, InterruptedException {
    resize(experiment.sizes(sizes));
    runs++;
    warmUps = WarmUp.of(List.of(experiment), settings);
    return repeat(experiment);
  }

  private void resize(Settings sizes) {
    settings = sizes;
    fleet.shrink(sizes.processes());
  }

  List<Row> run(List<Experiment> experiments) throws IOException, InterruptedException {
    List<Row> rows = new ArrayList<>();
    Settings given = settings;
    warmUps = WarmUp.of(experiments, settings);
    progress.printf("Starting %d processes.%n", settings.processes());
    fillFleet();
    for (int i = 0; i < experiments.size(); i++) {
      Experiment experiment = experiments.get(i);
      resize(experiment.sizes(given));
      progress.printf("[%d/%d] %s ", i + 1, experiments.size(), experiment.name());
      progress.flush();
      long startNanos = System.nanoTime();
      Row row = repeat(experiment);
      progress.printf(
          Locale.ROOT,
          "%s (%.1f s)%n",
          row.met() ? "as expected" : "NOT AS EXPECTED",
          (System.nanoTime() - startNanos) / 1e9);
      rows.add(row);
    }
    return rows;
  }

  private Row repeat(Experiment experiment) throws IOException, InterruptedException {
    int met = 0;
    Finding shown = null;
    for (int n = 1; n <= settings.repeat(); n++) {
      Finding finding = runUnlessStalled(experiment, runs + n);
      if (settings.repeat() > 1) {
        progress.print(finding.verdict().met() ? "." : "!");
        progress.flush();
      }
      if (finding.verdict().met()) {
        met++;
      }
      if (shown == null || severity(finding) > severity(shown) || severity(shown) == 0) {
        shown = finding;
      }
    }
    if (shown == null) {
      throw new IllegalArgumentException("nothing was run");
    }
    return row(experiment, shown, met);
  }

  /**
   * Ranks repeated runs so that the report shows the first failure, or else the first missed
   * target, or else the last run.
   */
  private static int severity(Finding finding) {
    ColdStartFigures figures = finding.coldStart();
    return !finding.verdict().met() ? 2 : figures != null && figures.missedTarget() != null ? 1 : 0;
  }

  private Row row(Experiment experiment, Finding finding, int met) {
    String observed = finding.verdict().observed();
    if (settings.repeat() > 1) {
      observed =
          met
              + " of "
              + settings.repeat()
              + " times as expected; "
              + List.of("last: ", "first miss: ", "first failure: ").get(severity(finding))
              + observed;
    }
    return new Row(
        experiment.name(),
        settings.processes(),
        settings.allCallers(),
        finding.loads(),
        finding.mostAtOnce(),
        finding.staleAnswers(),
        finding.waits(),
        finding.redisCommands(),
        experiment.expected(settings),
        observed,
        finding.verdict().met(),
        finding.coldStart());
  }

  /**
   * Runs an experiment, and retries it if a stall may have caused it to fail. A stalled process
   * rightly loses its lease, and late callers find the value already loaded, so such a run proves
   * nothing.
   */
  private Finding runUnlessStalled(Experiment experiment, int repetition)
      throws IOException, InterruptedException {
    Finding finding = runOnce(experiment, "-" + repetition);
    int run = 1;
    while (run < RUNS_MAX && isSpoilt(finding)) {
      progress.printf("(%d ms stall) ", finding.longestStallMillis());
      finding = runOnce(experiment, "-" + repetition + "-" + run);
      run++;
    }
    return run == 1
        ? finding
        : finding.with(
            isSpoilt(finding)
                ? Verdicts.allHeldUp(run, finding.longestStallMillis())
                : Verdicts.heldUpBefore(run));
  }

  private boolean isSpoilt(Finding finding) {
    return !finding.verdict().met()
        && finding.verdict().excusable()
        && finding.longestStallMillis() > settings.leaseMillis() / 3;
  }

  private Finding runOnce(Experiment experiment, String suffix)
      throws IOException, InterruptedException {
    try {
      if (!experiment.strategies().isEmpty()) {
        fillFleet();
      }
      journal.begin(experiment.name(), limit.plusMillis(settings.longestQueueMillis()));
      journal.mark(Journal.COORDINATOR, "", BEGUN, experiment.name());
      return experiment.run(
          new Stage(settings, fleet, journal, redis.commands(), servers, prefix, meter, suffix));
    } catch (DemoException | RedisException e) {
      // Lettuce turns an interrupt into an exception of its own.
      if (Thread.interrupted() || Shutdown.comesSoon()) {
        throw new InterruptedException("the demo is shutting down");
      }
      // The workers are in an unknown state, so replace them.
      fleet.destroy();
      return Finding.none(String.valueOf(e.getMessage()));
    }
  }

  private void fillFleet() throws IOException, InterruptedException {
    journal.begin("process startup", START_LIMIT);
    if (fleet.fill(settings.processes()).isEmpty()) {
      return;
    }
    Stage stage =
        new Stage(
            settings,
            fleet,
            journal,
            redis.commands(),
            servers,
            prefix,
            null,
            "-" + WallClock.micros());
    journal.goOn("the warm-up", START_LIMIT);
    stage.warmUp(warmUps);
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
    if (Shutdown.isUnderWay()) {
      // The shutdown hook does the cleanup.
      return;
    }
    closeAll();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException e) {
      // Shutdown has begun, so the hook can no longer be removed.
      return;
    }
  }

  /**
   * Kills the workers at JVM shutdown. Only a user-supplied Redis needs further cleanup, because
   * the demo's own servers have their own shutdown hooks.
   */
  private void closeAtExit() {
    Fleet workers = toKill;
    if (workers != null) {
      workers.kill();
    }
    if (settings.redisUri() != null) {
      closeAll();
    }
  }

  private void closeAll() {
    closing.lock();
    try {
      while (!toClose.isEmpty()) {
        AutoCloseable next = toClose.pop();
        try {
          next.close();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        } catch (Exception e) {
          progress.println("Cleaning up: " + e.getMessage());
        }
      }
    } finally {
      closing.unlock();
    }
  }
}
