/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.PaddockException;
import dev.paddock.cli.common.Durations;
import dev.paddock.cli.common.Logging;
import dev.paddock.cli.common.Numbers;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.process.Json;
import java.io.IOException;
import java.io.PrintStream;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "paddock soak",
    description = {
      "Injects random faults into client JVMs and real servers while checking"
          + " Paddock's guarantees. docs/internals/verification.md explains the report.",
      ""
    },
    footer = {
      "",
      "./paddock soak --quorum runs 10,000 Redlock leases and 2,000 simulation runs instead,",
      "through Maven.",
      "",
      "Exit code: 0 if all checks pass and the unfenced control lost updates, 1 if not,",
      "2 for invalid arguments, 130 after Ctrl-C, which prints a partial report."
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    sortOptions = false,
    usageHelpWidth = 100)
public final class SoakCommand implements Callable<Integer> {
  private static final double MINUTES_MIN = 0.1;
  private static final double MINUTES_MAX = 24 * 60;
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 30;

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--minutes",
      paramLabel = "M",
      defaultValue = "10",
      description =
          "total run time: minutes (0.1 to 1440) or a duration such as 90s (default:"
              + " ${DEFAULT-VALUE})")
  private String minutes = "";

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "seed for the faults and workloads (default: random)")
  private @Nullable String seed;

  @Option(
      names = "--workload",
      paramLabel = "NAME",
      description =
          "stampede (cache reads), register (database counters under leases), or outbox"
              + " (10,000 updates on an installed PostgreSQL, with fixed faults; takes only --seed and --json)"
              + " (default: stampede and register)")
  private @Nullable String workload;

  @Option(
      names = "--topology",
      paramLabel = "NAME",
      defaultValue = "all",
      description =
          "single (a primary, replicas, Sentinels), redlock (five masters, for register only),"
              + " cluster, or all, one after another (default: ${DEFAULT-VALUE})")
  private String topology = "";

  @Option(
      names = "--faults",
      paramLabel = "NAME",
      split = ",",
      description =
          "inject only these faults: worker-stop, worker-kill, server-stop, server-kill, link-cut,"
              + " link-slow, link-one-way, partition, split-brain, client-pause, client-kill,"
              + " script-flush, out-of-memory, failover, slot-move, clock-jump (default: all)")
  private List<String> faults = new ArrayList<>();

  @Option(names = "--json", description = "print JSON instead of the table")
  private boolean json;

  public static void main(String[] args) {
    Logging.configure();
    System.exit(
        new CommandLine(new SoakCommand())
            .setParameterExceptionHandler((error, _) -> {
              System.err.println(error.getMessage());
              System.err.println("See ./paddock soak --help");
              return CommandLine.ExitCode.USAGE;
            })
            .execute(args));
  }

  @Override
  public Integer call() {
    PrintStream progress = System.err;
    Soak.Settings settings = settings();
    progress.println("Seed " + settings.seed() + ".");
    CountDownLatch ended = new CountDownLatch(1);
    try {
      return isOutbox()
          ? runOutbox(settings.seed(), ended)
          : run(settings, ended, System.out, progress);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 1;
    } catch (SoakException
        | PaddockException
        | CompletionException
        | IllegalStateException
        | IOException
        | SQLException e) {
      progress.println("The soak can't run: " + e.getMessage());
      return 1;
    } finally {
      ended.countDown();
    }
  }

  private boolean isOutbox() {
    return "outbox".equals(workload);
  }

  private int runOutbox(long seed, CountDownLatch ended)
      throws IOException, SQLException, InterruptedException {
    Thread main = Thread.currentThread();
    Thread atExit = new Thread(() -> interruptAndAwait(main, ended), "paddock-soak-exit");
    Runtime.getRuntime().addShutdownHook(atExit);
    try {
      OutboxReport report = OutboxSoak.run(seed, System.err);
      System.out.print(json ? Json.write(report) + "\n" : report.table());
      return report.passed() ? 0 : 1;
    } finally {
      removeShutdownHook(atExit);
    }
  }

  private int run(
      Soak.Settings settings, CountDownLatch ended, PrintStream out, PrintStream progress)
      throws IOException, SQLException, InterruptedException {
    Thread main = Thread.currentThread();
    try (Soak soak = new Soak(settings, progress)) {
      Thread atExit = new Thread(() -> onShutdown(soak, main, ended), "paddock-soak-exit");
      Runtime.getRuntime().addShutdownHook(atExit);
      Report report = soak.run();
      out.print(json ? Json.write(report) + "\n" : report.table());
      out.flush();
      removeShutdownHook(atExit);
      return report.exitCode();
    }
  }

  /** Handles Ctrl-C by letting the main thread stop the processes and print a partial report. */
  private static void onShutdown(Soak soak, Thread main, CountDownLatch ended) {
    soak.interrupt();
    if (!interruptAndAwait(main, ended)) {
      soak.destroyWorkers();
    }
  }

  private static boolean interruptAndAwait(Thread main, CountDownLatch ended) {
    main.interrupt();
    try {
      return ended.await(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static void removeShutdownHook(Thread atExit) {
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException e) {
      // The hook cannot be removed, because it is already running and waiting for this thread.
      return;
    }
  }

  Soak.Settings settings() {
    for (String option : List.of("--minutes", "--topology", "--faults")) {
      if (isOutbox()
          && spec != null
          && spec.commandLine().getParseResult().hasMatchedOption(option)) {
        throw usageError(
            option + ": --workload outbox runs fixed rounds and takes only --seed and --json");
      }
    }
    List<Topology> topologies = Topology.of(topology);
    if (topologies == null) {
      throw usageError(
          "--topology: must be one of single, redlock, cluster, all, is \"" + topology + "\"");
    }
    boolean stampede = workload == null || workload.equals("stampede");
    boolean register = workload == null || workload.equals("register");
    if (!stampede && !register && !isOutbox()) {
      throw usageError("--workload: must be stampede, register or outbox, is \"" + workload + "\"");
    }
    if (!register && topologies.equals(List.of(Topology.REDLOCK))) {
      throw usageError(
          "--topology redlock stores only leases, not cached values: use --workload register");
    }
    if (!register) {
      topologies = topologies.stream().filter(Topology::supportsCaches).toList();
    }
    for (String fault : faults) {
      if (!Fault.options().contains(fault)) {
        throw usageError(
            "--faults: there is no fault \""
                + fault
                + "\"; there are "
                + String.join(", ", Fault.options()));
      }
    }
    return new Soak.Settings(
        minutes(), seed(), topologies, stampede, register, List.copyOf(faults));
  }

  private double minutes() {
    Duration duration = Durations.parse(minutes);
    double value = duration == null ? Numbers.parse(minutes) : duration.toMillis() / 60_000.0;
    if (value >= MINUTES_MIN && value <= MINUTES_MAX) {
      return value;
    }
    throw usageError(
        "--minutes: must be a number from 0.1 to 1440 or a duration from 6s to 24h, is \""
            + minutes
            + "\"");
  }

  private long seed() {
    if (seed == null) {
      return new SplittableRandom().nextLong(1_000_000_000);
    }
    try {
      return Long.parseLong(seed);
    } catch (NumberFormatException e) {
      throw usageError("--seed: must be a whole number, is \"" + seed + "\"");
    }
  }

  private ParameterException usageError(String message) {
    if (spec == null) {
      throw new IllegalStateException(message);
    }
    return new ParameterException(spec.commandLine(), message);
  }
}
