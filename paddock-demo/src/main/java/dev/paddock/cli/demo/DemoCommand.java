/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.StoreException;
import dev.paddock.cli.common.Durations;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.common.Quoting;
import dev.paddock.cli.demo.experiments.ColdStart;
import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Experiments;
import dev.paddock.cli.demo.redis.RedisAddress;
import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.process.Shutdown;
import io.lettuce.core.RedisException;
import java.io.IOException;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "demo",
    description = {
      "Compares hand-written recipes with Paddock when callers in several JVMs all"
          + " read one expired key. Results are comparable only within a workload."
          + " If the machine stalls, an experiment is tried up to five times.",
      ""
    },
    footer = {
      "",
      "Columns, by their JSON names:",
      "  loads            loads started",
      "  mostLoadsAtOnce  peak number of concurrent loads",
      "  staleAnswers     values loaded before the expiry or the last invalidation",
      "  waitMillis       response time beyond the load that produced the value, as",
      "                   nearest-rank percentiles; without a value, the whole wait",
      "  redisCommands    client commands on the experiment's keys, counted by MONITOR",
      "                   and excluding those inside scripts; null if MONITOR fails",
      "  handWritten      only in paddock-invalidated: the same for cache-aside",
      "  coldStart        only in cold-start experiments, which count no commands:",
      "    loadsPerSecond, throughputPercent  from the first load to the last",
      "    leastSharePercent  the fewest loads of a process, against an equal share",
      "    killed         a killed process's permits, and the ms until their reuse",
      "    missedTarget   a missed timing target; does not change the exit code",
      "",
      "Examples:",
      "  ./paddock demo --only unprotected,paddock-wait --source-connections 5",
      "  ./paddock demo --only early-refresh,overload --verbose",
      "  ./paddock demo --only cold-start",
      "  ./paddock demo --topology sentinel",
      "  ./paddock demo --topology cluster --only paddock-migrated,paddock-failover --repeat 5",
      "  ./paddock demo --redis rediss://redis.example.org:6380",
      "  ./paddock demo --redis redis-sentinel://sentinel1:26379,sentinel2:26379#mymaster",
      "  ./paddock demo --redis redis://node1:6379,node2:6379,node3:6379",
      "",
      "Exit code: 0 if every result is as expected, 1 if not, 2 for invalid arguments."
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    sortOptions = false)
public final class DemoCommand implements Callable<Integer> {
  private static final int MIN_CALLERS = 5;
  private static final List<Integer> COLD_START_PROCESS_COUNTS = List.of(4, 8);

  /** The fixed part of an experiment's timeout, enough for a very busy machine. */
  private static final Duration BASE_TIMEOUT = Duration.ofSeconds(60);

  /** An experiment's timeout is {@link #BASE_TIMEOUT} plus this many load times. */
  private static final int TIMEOUT_IN_LOAD_TIMES = 30;

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--processes",
      paramLabel = "N",
      defaultValue = "4",
      description = "JVM processes, 2 to 8 (default: ${DEFAULT-VALUE})")
  private String processes = "";

  @Option(
      names = "--callers",
      paramLabel = "N",
      defaultValue = "50",
      description = "callers in each process, 5 to 200 (default: ${DEFAULT-VALUE})")
  private String callers = "";

  @Option(
      names = "--load-time",
      paramLabel = "DURATION",
      defaultValue = "200ms",
      description = "duration of a load, 100ms to 5s (default: ${DEFAULT-VALUE})")
  private String loadTime = "";

  @Option(
      names = "--lease",
      paramLabel = "DURATION",
      description =
          "duration of locks and leases, 1/4 to 3/4 of the load time (default: 3/4);"
              + " recipe uses a lock that outlasts the load")
  private @Nullable String lease;

  @Option(
      names = "--source-connections",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "size of each process's connection pool to the source in the cache stampede"
              + " experiments, 1 to 200; further loads queue, which counts as waiting"
              + " (default: 0, unlimited)")
  private String sourceConnections = "";

  @Option(
      names = "--only",
      paramLabel = "NAME",
      split = ",",
      description =
          "run only these experiments: ${COMPLETION-CANDIDATES}. The last seven run only when"
              + " named, with fixed callers, load time and lease. early-refresh and overload"
              + " include their controls. cold-start selects all three cold starts, with 4 and 8"
              + " processes unless --processes is given",
      completionCandidates = ExperimentNames.class)
  private List<String> selectedNames = new ArrayList<>();

  @Option(
      names = "--repeat",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "runs per experiment, 1 to 100; all must match the expectation (default:"
              + " ${DEFAULT-VALUE})")
  private String repeat = "";

  @Option(
      names = "--topology",
      paramLabel = "NAME",
      completionCandidates = Topologies.class,
      description =
          "servers to start: standalone (default), replicas (a primary and two"
              + " replicas), sentinel (adds three Sentinels and a failover experiment) or"
              + " cluster (six nodes; adds slot migration and failover)")
  private @Nullable String topology;

  @Option(
      names = "--redis",
      paramLabel = "URI",
      description =
          "use this Redis instead of starting one; keys start with paddock-demo: and are"
              + " removed afterwards, and no server faults are injected")
  private @Nullable String redis;

  @Option(names = "--json", description = "print JSON instead of the table")
  private boolean json;

  @Option(
      names = {"-v", "--verbose"},
      description = "describe each experiment, with its expected and observed result")
  private boolean verbose;

  @Override
  public Integer call() {
    Settings settings = settings();
    List<Experiment> experiments = experiments();
    printSkipped();
    return run(settings, experiments, timeout(settings), json, verbose, System.out, System.err);
  }

  /** Lists the fault experiments that are skipped on a user-supplied Sentinel group or cluster. */
  private void printSkipped() {
    if (redis == null || !selectedNames.isEmpty() || !RedisAddress.isMultiNode(redis)) {
      return;
    }
    List<Experiment> possible = Experiments.supportedOn(null);
    for (Experiment each : Experiments.all()) {
      if (!possible.contains(each)) {
        System.err.println("Left out: " + each.name() + " " + requiredTopologyMessage(each) + ".");
      }
    }
  }

  static Duration timeout(Settings settings) {
    return BASE_TIMEOUT.plusMillis(TIMEOUT_IN_LOAD_TIMES * settings.loadMillis());
  }

  /** Runs the experiments, prints the report to {@code out}, and returns the exit code. */
  static int run(
      Settings settings,
      List<Experiment> experiments,
      Duration limit,
      boolean json,
      boolean verbose,
      PrintStream out,
      PrintStream progress) {
    JsonReport report;
    try (Demo demo = start(settings, limit, progress)) {
      String version = demo.redisVersion();
      report = JsonReport.of(demo.run(experiments));
      out.print(
          Quoting.printableLines(
              json
                  ? Json.write(report) + "\n"
                  : Table.render(settings, version, experiments, report.experiments(), verbose)));
      out.flush();
    } catch (StoreException | RedisException e) {
      return reportFailure(progress, "Redis can't be used: " + e.getMessage());
    } catch (InterruptedException e) {
      // After Ctrl-C, the shutdown hook cleans up.
      Thread.currentThread().interrupt();
      return 1;
    } catch (DemoException | IOException e) {
      return reportFailure(progress, "The demo can't run: " + e.getMessage());
    }
    return report.met() ? 0 : 1;
  }

  private static Demo start(Settings settings, Duration limit, PrintStream progress) {
    try {
      return new Demo(settings, limit, progress);
    } catch (DemoException e) {
      throw settings.redisUri() == null
          ? new DemoException(e.getMessage() + "; use an existing Redis with --redis URI", e)
          : e;
    }
  }

  private static int reportFailure(PrintStream progress, String why) {
    if (!Shutdown.isImminent()) {
      progress.println(Quoting.printableLines(why));
    }
    return 1;
  }

  Settings settings() {
    int processCount = parseInt("--processes", processes, 2, 8);
    int callerCount = parseInt("--callers", callers, MIN_CALLERS, 200);
    long loadMillis = parseMillis("--load-time", loadTime, 100, 5000, "");
    long leaseMillis =
        lease == null
            ? loadMillis * 3 / 4
            : parseMillis(
                "--lease",
                lease,
                (loadMillis + 3) / 4,
                loadMillis * 3 / 4,
                " (a quarter to three quarters of the load time)");
    int repeatCount = parseInt("--repeat", repeat, 1, 100);
    if (redis != null && topology != null) {
      throw usageError(
          "--topology and --redis are mutually exclusive: the first starts servers, the second uses yours");
    }
    return new Settings(
        processCount,
        callerCount,
        loadMillis,
        leaseMillis,
        repeatCount,
        validateUri(redis),
        parseTopology(),
        parseInt("--source-connections", sourceConnections, 0, Settings.SOURCE_CONNECTIONS_MAX));
  }

  private Topology parseTopology() {
    Topology found = topology == null ? Topology.STANDALONE : Topology.of(topology);
    if (found == null) {
      throw usageError(
          "--topology: must be one of "
              + String.join(", ", Topology.options())
              + ", is \""
              + topology
              + "\"");
    }
    return found;
  }

  /** Validates {@code --only} and returns the selected experiments in the order to run them. */
  List<Experiment> experiments() {
    List<String> names = selectedNames.stream().map(String::strip).toList();
    for (String name : names) {
      if (!Experiments.names().contains(name)) {
        throw usageError(
            "--only: there is no experiment \""
                + name
                + "\"; there are "
                + String.join(", ", Experiments.names()));
      }
    }
    List<Experiment> possible = Experiments.supportedOn(redis == null ? parseTopology() : null);
    for (Experiment each : Experiments.all()) {
      if (names.contains(each.name()) && !possible.contains(each)) {
        throw usageError("--only: " + each.name() + " " + requiredTopologyMessage(each));
      }
    }
    List<Experiment> chosen = new ArrayList<>();
    List<ColdStart> coldStarts = new ArrayList<>();
    for (Experiment each : possible) {
      if (!each.isSelectedBy(names)) {
        continue;
      }
      if (each instanceof ColdStart coldStart) {
        coldStarts.add(coldStart);
      } else {
        chosen.add(each);
      }
    }
    if (spec != null && spec.commandLine().getParseResult().hasMatchedOption("--processes")) {
      chosen.addAll(coldStarts);
    } else {
      COLD_START_PROCESS_COUNTS.forEach(
          size -> coldStarts.forEach(each -> chosen.add(each.withProcesses(size))));
    }
    return chosen;
  }

  private static String requiredTopologyMessage(Experiment experiment) {
    return "injects server faults, so it only runs on servers that the demo starts: use "
        + experiment.topologies().stream()
            .sorted()
            .map(each -> "--topology " + each.option())
            .collect(Collectors.joining(" or "));
  }

  private int parseInt(String option, String text, int min, int max) {
    try {
      int value = Integer.parseInt(text);
      if (value >= min && value <= max) {
        return value;
      }
    } catch (NumberFormatException e) {
      // Fall through to the usage error below.
    }
    throw usageError(
        option + ": must be a whole number from " + min + " to " + max + ", is \"" + text + "\"");
  }

  private long parseMillis(String option, String text, long min, long max, String why) {
    Duration duration = Durations.parse(text);
    long value = duration == null ? -1 : duration.toMillis();
    if (value >= min && value <= max) {
      return value;
    }
    throw usageError(
        option
            + ": must be a duration from "
            + min
            + "ms to "
            + max
            + "ms"
            + why
            + ", such as "
            + max
            + "ms or "
            + BigDecimal.valueOf(max, 3).stripTrailingZeros().toPlainString()
            + "s, is \""
            + text
            + "\"");
  }

  private @Nullable String validateUri(@Nullable String uri) {
    try {
      if (uri != null) {
        RedisAddress.parse(uri);
      }
      return uri;
    } catch (IllegalArgumentException e) {
      throw usageError("--redis: " + e.getMessage());
    }
  }

  private ParameterException usageError(String message) {
    if (spec == null) {
      throw new IllegalStateException(message);
    }
    return new ParameterException(spec.commandLine(), message);
  }

  static final class Topologies implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Topology.options().iterator();
    }
  }

  static final class ExperimentNames extends ArrayList<String> {
    private static final long serialVersionUID = 1;

    ExperimentNames() {
      super(Experiments.names());
    }
  }
}
