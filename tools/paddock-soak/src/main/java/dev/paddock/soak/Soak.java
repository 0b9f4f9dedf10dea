/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.ServerClocks;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the soak test on each topology in turn, and always cleans up. */
final class Soak implements AutoCloseable {
  /**
   * Violations within this time before Ctrl-C are ignored too, because the signal may stop the
   * workers and servers before it reaches this process.
   */
  private static final long INTERRUPT_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final int WORKERS = 3;
  private static final long POLL_MILLIS = 150;
  private static final long STOP_TIMEOUT_SECONDS = 30;

  /**
   * The length of the final fault-free period. It leaves time for a killed worker's lease to
   * expire, for a few slow updates to release the lock, and for retries.
   */
  private static final long RECOVERY_SECONDS = 10;

  /**
   * How long an unplanned failover may go undetected. The checks tolerate lost writes for this long
   * before the failover was noticed.
   */
  private static final long FAILOVER_DETECTION_NANOS = TimeUnit.SECONDS.toNanos(8);

  private static final long GRACE_AFTER_FAILOVER_NANOS = TimeUnit.SECONDS.toNanos(4);

  private final Settings settings;
  private final PrintStream progress;
  private final Path folder;
  private final @Nullable ServerClocks clocks;
  private final @Nullable Partitions partitions;

  /** The faults that this machine cannot inject, each with the reason. */
  private final Map<Fault, String> unavailableFaults = new EnumMap<>(Fault.class);

  private final @Nullable Database database;
  private volatile @Nullable History currentHistory;
  private volatile @Nullable WorkerPool workerPool;
  private volatile boolean interrupted;

  /**
   * The soak test's options.
   *
   * @param minutes the total for all topologies
   * @param stampede whether to run the cache workload
   * @param register whether to run the register workload
   * @param faults the names of the faults to inject; empty for all
   */
  record Settings(
      double minutes,
      long seed,
      List<Topology> topologies,
      boolean stampede,
      boolean register,
      List<String> faults) {

    boolean includes(Fault fault) {
      return faults.isEmpty() || faults.contains(fault.option());
    }

    /** Returns the command line that repeats this run. */
    String command() {
      StringBuilder command = new StringBuilder("./paddock soak --minutes ");
      command.append(
          new BigDecimal(minutes)
              .round(MathContext.DECIMAL32)
              .stripTrailingZeros()
              .toPlainString());
      command.append(" --seed ").append(seed);
      if (topologies.size() == 1) {
        command.append(" --topology ").append(topologies.get(0).optionValue());
      }
      if (!stampede || !register) {
        command.append(" --workload ").append(stampede ? "stampede" : "register");
      }
      if (!faults.isEmpty()) {
        command.append(" --faults ").append(String.join(",", faults));
      }
      return command.toString();
    }
  }

  Soak(Settings settings, PrintStream progress) throws IOException, InterruptedException {
    this.settings = settings;
    this.progress = progress;
    this.folder = Files.createTempDirectory("paddock-soak-");
    Connections.silenceLettuce();
    partitions = trySetUpPartitions();
    clocks = trySetUpClocks();
    if (settings.register()) {
      // Let other users enter the folder, because PostgreSQL may run as one of them.
      Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx--x--x"));
      progress.println("Starting a database.");
      database = Database.start(folder, progress);
    } else {
      database = null;
    }
  }

  private @Nullable Partitions trySetUpPartitions() throws InterruptedException {
    try {
      return Partitions.setUpInNamespace(folder);
    } catch (SoakException e) {
      unavailableFaults.put(Fault.PARTITION, String.valueOf(e.getMessage()));
      unavailableFaults.put(Fault.SPLIT_BRAIN, String.valueOf(e.getMessage()));
      return null;
    }
  }

  private @Nullable ServerClocks trySetUpClocks() throws IOException {
    try {
      ServerClocks found = ServerClocks.in(Files.createDirectory(folder.resolve("clocks")));
      verifyClockJumpsWork(found);
      return found;
    } catch (IllegalStateException e) {
      unavailableFaults.put(Fault.CLOCK_JUMP, String.valueOf(e.getMessage()));
      return null;
    }
  }

  /**
   * Returns a server executable that supports clock jumps and partitions where possible, or null
   * for the default.
   */
  private @Nullable Path serverExecutable() throws IOException {
    Path server = clocks == null ? null : clocks.program(RedisServerProcess.installed());
    return partitions == null
        ? server
        : partitions.writeWrapperScript(server == null ? RedisServerProcess.bundled() : server);
  }

  private static void verifyClockJumpsWork(ServerClocks clocks) {
    try (RedisServerProcess server =
        RedisServerProcess.start(clocks.program(RedisServerProcess.installed()))) {
      clocks.set(server.port(), Duration.ofDays(1));
      List<?> time = (List<?>) AdminCommands.command(server, "TIME");
      long seconds =
          time == null
              ? 0
              : Long.parseLong(
                  new String(
                      (byte[]) Objects.requireNonNull(time.get(0)), StandardCharsets.US_ASCII));
      if (seconds < System.currentTimeMillis() / 1000 + 3600) {
        throw new IllegalStateException("the installed redis-server does not support it");
      }
    }
  }

  /** Marks the run as interrupted, so that later violations are ignored. */
  void interrupt() {
    interrupted = true;
    History history = currentHistory;
    if (history != null) {
      history.ignoreAfter(System.nanoTime() - INTERRUPT_MARGIN_NANOS);
    }
  }

  void destroyWorkers() {
    WorkerPool running = workerPool;
    if (running != null) {
      running.killAll();
    }
  }

  Report run() throws IOException, SQLException {
    List<Report.TopologyResult> parts = new ArrayList<>();
    for (Topology topology : settings.topologies()) {
      boolean stampede = settings.stampede() && topology.supportsCaches();
      if (!interrupted && (stampede || settings.register())) {
        parts.add(run(topology, stampede));
      }
    }
    List<String> workloads = new ArrayList<>();
    if (settings.stampede()) {
      workloads.add("stampede");
    }
    if (settings.register()) {
      workloads.add("register");
    }
    long violations =
        parts.stream().mapToLong(part -> part.counts().getOrDefault("violations", 0L)).sum();
    boolean bites =
        settings.register()
            && parts.stream().allMatch(part -> part.counts().getOrDefault("unfenced.lost", 0L) > 0);
    boolean passed = violations == 0 && !parts.isEmpty() && (bites || !settings.register());
    return new Report(
        settings.seed(),
        settings.command(),
        workloads,
        parts,
        violations,
        bites,
        interrupted,
        passed);
  }

  private Report.TopologyResult run(Topology topology, boolean stampede)
      throws IOException, SQLException {
    long nanos =
        (long) (settings.minutes() * TimeUnit.MINUTES.toNanos(1) / settings.topologies().size());
    SplittableRandom seeds =
        new SplittableRandom(settings.seed() + topology.optionValue().hashCode());
    progress.println("Starting " + topology.description() + ".");
    History history = new History();
    currentHistory = history;
    Path source = folder.resolve("source-" + topology.optionValue());
    long startNanos = System.nanoTime();
    long sourceLoads = 0;
    FaultInjector injector = null;
    try (Deployment deployment = Deployment.start(topology, serverExecutable())) {
      SourceOfTruth sourceOfTruth = stampede ? SourceOfTruth.open(source) : null;
      if (database != null) {
        try (Connection connection = database.connect()) {
          RegisterWorkload.reset(connection);
        }
      }
      try (WorkerPool workers =
          new WorkerPool(
              history,
              progress,
              seeds.split(),
              new Instruction.Init(
                  0,
                  topology,
                  deployment.uris(),
                  Map.of(),
                  stampede ? source.toString() : null,
                  database == null ? null : database.url(),
                  List.of()),
              () -> pids(deployment))) {
        workerPool = workers;
        progress.println("Starting " + WORKERS + " workers.");
        Thread watch = new Thread(() -> watchFailovers(deployment, history), "paddock-soak-watch");
        watch.setDaemon(true);
        try {
          workers.start(WORKERS, deployment);
          startNanos = System.nanoTime();
          injector =
              new FaultInjector(
                  seeds.nextLong(),
                  deployment,
                  workers,
                  history,
                  clocks,
                  partitions,
                  excludedFaults(deployment),
                  progress);
          watch.start();
          injector.run(startNanos + nanos);
          runRecoveryPeriod(history, workers, stampede);
          workers.stopCalls(STOP_TIMEOUT_SECONDS);
        } catch (InterruptedException e) {
          interrupt();
        } catch (RuntimeException e) {
          recordAbort(history, e);
        } finally {
          watch.interrupt();
        }
        if (sourceOfTruth != null) {
          sourceLoads = sourceOfTruth.loadCount();
        }
      } finally {
        workerPool = null;
      }
    }
    return buildResult(topology, stampede, history, injector, startNanos, sourceLoads);
  }

  /** Runs without faults for a while, and records which operations must succeed in that time. */
  private void runRecoveryPeriod(History history, WorkerPool workers, boolean stampede)
      throws InterruptedException {
    long healthyNanos = System.nanoTime();
    TimeUnit.SECONDS.sleep(RECOVERY_SECONDS);
    Set<String> expected = new HashSet<>();
    if (stampede) {
      for (int slot = 0; slot < workers.size(); slot++) {
        expected.add(History.storedValueLabel(slot));
      }
    }
    if (database != null) {
      for (int register = 0; register < Parameters.REGISTER_COUNT; register++) {
        expected.add(History.updateLabel(true, register));
        expected.add(History.updateLabel(false, register));
      }
    }
    history.expectRecovery(new Interval(healthyNanos, System.nanoTime()), expected);
  }

  private void recordAbort(History history, RuntimeException e) {
    if (interrupted) {
      return;
    }
    history.addViolation(
        new Violation(
            "soak",
            "the soak test was aborted",
            System.nanoTime(),
            "responsive servers and workers",
            e.toString() + (e.getCause() == null ? "" : ": " + e.getCause())));
    // The workers will now be closed mid-call, so ignore the resulting errors.
    history.ignoreAfter(System.nanoTime());
  }

  private List<Long> pids(Deployment deployment) {
    List<Long> all = new ArrayList<>(deployment.pids());
    if (database != null) {
      all.addAll(database.pids());
    }
    return all;
  }

  private Map<Fault, String> excludedFaults(Deployment deployment) {
    Map<Fault, String> all = new EnumMap<>(Fault.class);
    all.putAll(deployment.unsupportedFaults());
    all.putAll(unavailableFaults);
    for (Fault fault : Fault.values()) {
      if (!settings.includes(fault)) {
        all.put(fault, "not chosen");
      }
    }
    return all;
  }

  /** Records planned and unplanned failovers, and periodically checks the workers' reads. */
  private void watchFailovers(Deployment deployment, History history) {
    String before = null;
    long judged = System.nanoTime();
    try {
      while (true) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        String now = before;
        try {
          now = deployment.describePrimaries();
        } catch (RuntimeException e) {
          if (Thread.currentThread().isInterrupted()) {
            return;
          }
        }
        if (before != null && !before.equals(now)) {
          history.count("takeovers", 1);
          long nanos = System.nanoTime();
          // Failovers are detected late, so start the period of possible data loss in the past.
          // That is unnecessary if such a period has already begun, as for an injected failover.
          History.OpenPeriod time =
              history.startDataLoss(
                  history.mayLoseDataAt(nanos) ? nanos : nanos - FAILOVER_DETECTION_NANOS);
          try {
            deployment.awaitStable();
          } catch (RuntimeException e) {
            if (Thread.currentThread().isInterrupted()) {
              return;
            }
          }
          time.end(System.nanoTime() + GRACE_AFTER_FAILOVER_NANOS);
        }
        before = now;
        if (System.nanoTime() - judged > TimeUnit.SECONDS.toNanos(5)) {
          history.checkReads();
          judged = System.nanoTime();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Report.TopologyResult buildResult(
      Topology topology,
      boolean stampede,
      History history,
      @Nullable FaultInjector injector,
      long startNanos,
      long sourceLoads)
      throws SQLException {
    double seconds = Parameters.nanosToSeconds(System.nanoTime() - startNanos);
    History.Findings findings = history.check(finalValues());
    Map<String, Long> counts = new TreeMap<>(findings.counts());
    if (stampede) {
      counts.put("loadsOfSource", sourceLoads);
    }
    Map<String, Report.UpdateCounts> twins = new LinkedHashMap<>();
    List<String> remarks = new ArrayList<>();
    if (database != null) {
      twins.put("unfenced", updateCounts(counts, "unfenced"));
      twins.put("fenced", updateCounts(counts, "fenced"));
      if (counts.getOrDefault("fenced.REJECTED", 0L) == 0) {
        remarks.add("the fence rejected nothing: it was not exercised");
      }
      if (counts.getOrDefault("unfenced.lost", 0L) == 0) {
        remarks.add("the unfenced register lost nothing: the faults had no effect");
      }
    }
    if (stampede) {
      remarks.add(
          "freshness is checked for stored values, except during failovers; loads are checked"
              + " except during failovers and clock jumps");
    }
    Map<String, String> leftOut = new TreeMap<>();
    if (!settings.faults().isEmpty()) {
      remarks.add("selected faults: " + String.join(", ", settings.faults()));
    }
    unavailableFaults.forEach((fault, reason) -> {
      if (settings.includes(fault)) {
        leftOut.put(fault.description(), reason);
      }
    });
    return new Report.TopologyResult(
        topology.optionValue(),
        topology.description(),
        seconds,
        WORKERS,
        countOperations(counts),
        injector == null ? Map.of() : injector.faultCounts(),
        leftOut,
        stampede ? cacheCounts(counts) : Map.of(),
        twins,
        database == null ? "" : database.name(),
        counts,
        findings.violations().stream()
            .map(each ->
                new Report.ReportedViolation(
                    each.check(),
                    each.description(),
                    Parameters.nanosToSeconds(each.atNanos() - startNanos),
                    each.expected(),
                    each.actual(),
                    each.nearbyEvents()))
            .toList(),
        remarks);
  }

  private static long countOperations(Map<String, Long> counts) {
    return Stream.of(
            "calls",
            "lookups",
            "invalidations",
            "unfenced.ACKNOWLEDGED",
            "fenced.ACKNOWLEDGED",
            "fenced.REJECTED")
        .mapToLong(what -> counts.getOrDefault(what, 0L))
        .sum();
  }

  private static Map<String, Long> cacheCounts(Map<String, Long> counts) {
    Map<String, Long> shown = new LinkedHashMap<>();
    for (String what :
        List.of(
            "calls",
            "callsNotJudged",
            "loads",
            "loadsJudged",
            "loadsPassedOver",
            "loadsUnleased",
            "loadsOfSource",
            "invalidations",
            "invalidationsUnacknowledged",
            "leasesLost",
            "lookups",
            "takeovers")) {
      shown.put(what, counts.getOrDefault(what, 0L));
    }
    return shown;
  }

  private static Report.UpdateCounts updateCounts(Map<String, Long> counts, String name) {
    return new Report.UpdateCounts(
        counts.getOrDefault(name + ".ACKNOWLEDGED", 0L),
        counts.getOrDefault(name + ".REJECTED", 0L),
        counts.getOrDefault(name + ".UNKNOWN", 0L),
        counts.getOrDefault(name + ".lost", 0L));
  }

  private History.FinalValues finalValues() {
    long[][] values = new long[2][Parameters.REGISTER_COUNT];
    for (boolean fenced : new boolean[] {true, false}) {
      for (int register = 0; register < Parameters.REGISTER_COUNT; register++) {
        values[fenced ? 1 : 0][register] = finalValue(fenced, register);
      }
    }
    return new History.FinalValues() {
      @Override
      public long fenced(int register) {
        return values[1][register];
      }

      @Override
      public long unfenced(int register) {
        return values[0][register];
      }
    };
  }

  private long finalValue(boolean fenced, int register) {
    if (database == null) {
      return RegisterCheck.UNKNOWN;
    }
    try (Connection connection = database.connect()) {
      return RegisterWorkload.read(connection, fenced, register);
    } catch (SQLException e) {
      // Ctrl-C may have stopped the database. The check then uses only the reported updates.
      progress.println("A register can't be read any more: " + e.getMessage());
      return RegisterCheck.UNKNOWN;
    }
  }

  @Override
  public void close() {
    if (database != null) {
      database.close();
    }
    deleteRecursively(folder);
  }

  static void deleteRecursively(Path folder) {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException | UncheckedIOException e) {
      // Ignore the failure, which only leaves a few temporary files behind.
      return;
    }
  }
}
