/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static java.util.Objects.requireNonNull;

import dev.paddock.simulation.mutation.Mutation;
import dev.paddock.simulation.mutation.MutationTable;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.run.FailedRun;
import dev.paddock.simulation.run.Simulator;
import dev.paddock.simulation.run.Worlds;
import dev.paddock.simulation.traffic.TrafficReport;
import dev.paddock.simulation.traffic.TrafficWorld;
import dev.paddock.simulation.world.Violation;
import dev.paddock.simulation.world.World;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

@Command(
    name = "./paddock simulate",
    mixinStandardHelpOptions = true,
    usageHelpWidth = 100,
    description =
        "Simulates the protocol in virtual time with seeded faults and checks its invariants."
            + " Progress goes to standard error; Ctrl-C prints a partial report. Exit code: 0 if all"
            + " invariants hold, 1 for a violation, 2 for invalid arguments, 130 after Ctrl-C.")
public final class SimulateCommand implements Callable<Integer> {
  private static final int SHRINK_TRIES = 2_000;
  private static final int DEFAULT_MINUTES = 1;
  private static final int MAX_MINUTES = 100_000;

  /** The exit code after Ctrl-C, which by convention is 128 plus the number of SIGINT. */
  private static final int EXIT_INTERRUPTED = 130;

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--seeds",
      paramLabel = "N",
      description = "The number of runs. Default: as many as fit in a minute.")
  private @Nullable Long seeds;

  @Option(
      names = "--minutes",
      paramLabel = "M",
      description = "How long to run; 0.5 is half a minute.")
  private @Nullable BigDecimal minutes;

  @Option(
      names = "--first",
      paramLabel = "S",
      description = "The seed of the first run. Default: a random one, which is printed.")
  private @Nullable Long firstSeed;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "Run only this seed and print its trace.")
  private @Nullable Long seed;

  @Option(
      names = "--keep",
      paramLabel = "N,N,...",
      split = ",",
      hideParamSyntax = true,
      description = "With --seed: run only these steps of its plan.")
  private @Nullable Set<Integer> stepsToKeep;

  @Option(
      names = "--world",
      paramLabel = "NAME",
      description =
          "Only one kind: cache, lease, redlock, bulk, options, tags, mixed, adopted, claims,"
              + " eviction, replay, outbox, changes, limit, traffic, deletes, updates, permits,"
              + " jobs, staleness, cron.")
  private @Nullable String world;

  @Option(
      names = "--threads",
      paramLabel = "N",
      description = "Parallel runs. Default: one per processor.")
  private int threads = Runtime.getRuntime().availableProcessors();

  @Option(
      names = "--mutations",
      description =
          "Apply deliberate faults to the code, one at a time, and report which invariant"
              + " catches each. Exit code 1 if one is not caught.")
  private boolean mutations;

  @Option(
      names = "--mutation",
      paramLabel = "NAME",
      description = "With --mutations: run only the mutation with this name.")
  private @Nullable String mutation;

  @Option(
      names = "--home",
      paramLabel = "DIR",
      description = "The repository that --mutations reads. Default: here.")
  private Path home = Path.of("");

  @Option(names = "--json", description = "Print one JSON object instead of text.")
  private boolean json;

  public static void main(String[] args) {
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    return new CommandLine(new SimulateCommand())
        // Allow repeated options, so that the user can override the launcher script's --home.
        .setOverwrittenOptionsAllowed(true)
        .setParameterExceptionHandler((error, args) -> {
          CommandLine command = error.getCommandLine();
          command.getErr().println("paddock: " + error.getMessage());
          command.getErr().println("See ./paddock simulate --help");
          command.getErr().flush();
          return 2;
        });
  }

  private ParameterException usageError(String message) {
    return new ParameterException(requireNonNull(spec).commandLine(), message);
  }

  private PrintWriter out() {
    return requireNonNull(spec).commandLine().getOut();
  }

  private PrintWriter err() {
    return requireNonNull(spec).commandLine().getErr();
  }

  @Override
  public Integer call() throws Exception {
    List<WorldType> kinds = selectedWorldTypes();
    if (threads < 1) {
      throw usageError("--threads must be at least 1, is " + threads);
    }
    if (seed != null && (seeds != null || minutes != null || firstSeed != null || mutations)) {
      throw usageError("--seed cannot be combined with --seeds, --minutes, --first or --mutations");
    }
    if (mutations) {
      if (seeds != null || minutes != null || firstSeed != null || world != null) {
        throw usageError(
            "--mutations cannot be combined with --seeds, --minutes, --first or --world");
      }
      if (mutation != null && Mutation.all().stream().noneMatch(m -> m.name().equals(mutation))) {
        throw usageError(
            "unknown mutation \""
                + mutation
                + "\"; choose from "
                + Mutation.all().stream().map(Mutation::name).collect(Collectors.joining(", ")));
      }
      return new MutationTable(home, out(), json).run(mutation, threads);
    }
    if (mutation != null) {
      throw usageError("--mutation requires --mutations");
    }
    if (seed != null) {
      return replay(kinds, seed);
    }
    if (stepsToKeep != null) {
      throw usageError("--keep requires --seed");
    }
    return search(kinds);
  }

  private List<WorldType> selectedWorldTypes() {
    if (world == null) {
      return List.of(WorldType.values());
    }
    for (WorldType kind : WorldType.values()) {
      if (kind.label().equals(world)) {
        return List.of(kind);
      }
    }
    throw usageError(
        "unknown world \"" + world + "\"; choose from " + String.join(", ", WorldType.names()));
  }

  private int replay(List<WorldType> kinds, long seed) {
    WorldType kind = new Simulator(kinds).worldTypeOf(seed);
    checkKeep(kind, seed);
    World run = Simulator.run(kind, seed, stepsToKeep, !json);
    Violation violation = run.violation();
    TrafficReport traffic = new TrafficReport();
    if (violation == null && run instanceof TrafficWorld calls) {
      traffic.add(calls, calls.runControl());
    }
    if (json) {
      out()
          .println(
              jsonReport(
                  1,
                  0,
                  run.faultCounts,
                  traffic,
                  violation == null
                      ? List.of()
                      : List.of(new FailedRun(kind, seed, stepsToKeep, violation, true)),
                  seed));
      out().flush();
      return violation == null ? 0 : 1;
    }
    out().println("       world's time   clock is  who        what");
    run.trace.lines().forEach(out()::println);
    print(traffic);
    out().println();
    out()
        .println(
            violation == null
                ? "World " + kind.label() + ", seed " + seed + ": all invariants hold."
                : "World " + kind.label() + ", seed " + seed + ": " + violation);
    out().flush();
    return violation == null ? 0 : 1;
  }

  private void checkKeep(WorldType kind, long seed) {
    if (stepsToKeep == null) {
      return;
    }
    int steps = Worlds.create(kind, seed, plan -> plan, false).plan.steps().size();
    for (int number : stepsToKeep) {
      if (number < 0 || number >= steps) {
        throw usageError(
            "--keep: the plan of this world has the steps 0 to " + (steps - 1) + ", not " + number);
      }
    }
  }

  private int search(List<WorldType> kinds) {
    if (seeds != null && seeds < 1) {
      throw usageError("--seeds must be at least 1, is " + seeds);
    }
    if (minutes != null && !(minutes.signum() > 0 && minutes.doubleValue() <= MAX_MINUTES)) {
      throw usageError(
          "--minutes must be more than 0 and at most "
              + MAX_MINUTES
              + ", is "
              + minutes.doubleValue());
    }
    double limit =
        minutes != null ? minutes.doubleValue() : seeds != null ? MAX_MINUTES : DEFAULT_MINUTES;
    long from = firstSeed != null ? firstSeed : new SplittableRandom().nextLong(1L << 40);
    if (!json) {
      out()
          .println(
              "Worlds of "
                  + kinds.stream().map(WorldType::label).collect(Collectors.joining(", "))
                  + " from seed "
                  + from
                  + " on, "
                  + threads
                  + " at a time");
      out().flush();
    }
    Progress progress = new Progress((long) (limit * 60e9), json ? null : err());
    Thread hook = progress.installShutdownHook();
    try {
      return search(kinds, from, progress);
    } finally {
      progress.onReportPrinted(hook);
    }
  }

  private int search(List<WorldType> kinds, long from, Progress progress) {
    Simulator simulator = new Simulator(kinds);
    simulator.run(
        from,
        seeds != null ? seeds : Long.MAX_VALUE / 2,
        threads,
        () -> progress.shouldStop(simulator::runCount));
    double seconds = progress.elapsedSeconds();
    List<FailedRun> found = new ArrayList<>();
    for (FailedRun each : simulator.failures()) {
      // Skip the slow shrinking after Ctrl-C. The full plan reproduces the violation too.
      found.add(progress.isInterrupted() ? each : Simulator.shrink(each, SHRINK_TRIES));
    }
    if (json) {
      out()
          .println(
              jsonReport(
                  simulator.runCount(),
                  seconds,
                  simulator.faultCounts(),
                  simulator.traffic(),
                  found,
                  from));
    } else {
      print(simulator, seconds, found, progress.isInterrupted());
    }
    out().flush();
    return progress.isInterrupted() ? EXIT_INTERRUPTED : found.isEmpty() ? 0 : 1;
  }

  private void print(
      Simulator simulator, double seconds, List<FailedRun> found, boolean interrupted) {
    out().println(Progress.line(simulator.runCount(), (long) (seconds * 1e9)) + "; faults:");
    simulator
        .faultCounts()
        .forEach(
            (kind, times) -> out().printf(Locale.ROOT, "  %-14s %,12d%n", kind.label(), times));
    print(simulator.traffic());
    if (found.isEmpty()) {
      out().println("All invariants held." + (interrupted ? " Interrupted." : ""));
    }
    for (FailedRun each : found) {
      out().println();
      out().println(each.violation());
      out().println("  seed " + each.seed() + " of the world " + each.world().label());
      out().println("  " + each.replayCommand());
      if (each.failsAlone()) {
        out().println("  To keep it as a test, add this row to a table in SimulationTest:");
        out().println("    " + each.testRow());
      } else {
        out().println("  The replay passes, because only several runs together fail this check.");
      }
    }
  }

  private void print(TrafficReport traffic) {
    if (!traffic.isEmpty()) {
      traffic.lines().forEach(out()::println);
    }
  }

  private static ObjectNode jsonReport(
      long worlds,
      double seconds,
      Map<Kind, Long> faultCounts,
      TrafficReport traffic,
      List<FailedRun> found,
      long from) {
    ObjectNode report =
        JsonNodeFactory.instance
            .objectNode()
            .put("seeds", worlds)
            .put("firstSeed", from)
            .put("secondsElapsed", BigDecimal.valueOf(seconds).setScale(3, RoundingMode.HALF_UP));
    ObjectNode faults = report.putObject("faultsInjected");
    faultCounts.forEach((kind, times) -> faults.put(kind.label(), times));
    if (!traffic.isEmpty()) {
      report.set("traffic", traffic.json());
    }
    ArrayNode violations = report.putArray("violations");
    for (FailedRun each : found) {
      violations
          .addObject()
          .put("invariant", each.violation().invariant().name())
          .put("world", each.world().label())
          .put("seed", each.seed())
          .put("what", each.violation().description())
          .put("replay", each.replayCommand());
    }
    return report;
  }
}
