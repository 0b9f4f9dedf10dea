/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.command;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.protocol.Json;
import dev.paddock.benchmarks.report.JsonReport;
import dev.paddock.benchmarks.report.Publication;
import dev.paddock.benchmarks.report.Table;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Unmeasured;
import dev.paddock.benchmarks.suite.Suite;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.benchmarks.userserver.UserServerBenchmark;
import dev.paddock.benchmarks.userserver.UserServerReport;
import dev.paddock.benchmarks.worker.WorkerCommand;
import dev.paddock.redis.internal.RedisUriText;
import io.lettuce.core.RedisURI;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** Measures Paddock against each benchmark's baseline, and prints a table or JSON. */
@Command(
    name = "./paddock benchmark",
    customSynopsis =
        "Usage: ./paddock benchmark [--quick] [--samples=N] [--only=NAME[,NAME...]] [--json] [--check]%n"
            + "       ./paddock benchmark --publish=FILE%n"
            + "       ./paddock benchmark --redis=URI [--plot=FILE] [--quick] [--json]",
    synopsisHeading = "",
    description = {
      "Runs Paddock and a baseline alternately on the same workload, on a local Redis that it"
          + " starts. Prints a table; progress goes to standard error.",
      ""
    },
    footer = {
      "",
      "Paddock and baseline are medians. The ratio is the median over pairs of samples. The"
          + " interval is its 95%% confidence interval, or that of the value if there is no"
          + " baseline. A target within the interval is unresolved: neither met nor missed.",
      "Exit code: 0 even if a target is missed, 1 if a benchmark failed, 2 for wrong usage."
    },
    subcommands = WorkerCommand.class)
public final class BenchmarkCommand implements Callable<Integer> {
  /** The environment variable with the Redis password, which the CLI reads too. */
  private static final String PASSWORD_VARIABLE = "PADDOCK_REDIS_PASSWORD";

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this text")
  @SuppressWarnings("UnusedVariable") // read by picocli
  private boolean help;

  @Option(
      names = "--quick",
      description = "fewer and shorter samples: about 17 minutes instead of about 75")
  private boolean quick;

  @Option(
      names = "--samples",
      paramLabel = "N",
      description = "take N times as many samples of hits, fills, herds and writes (1 to 100)")
  private int samples = 1;

  @Option(
      names = "--publish",
      paramLabel = "FILE",
      description = "update the tables and the chart in ./docs with the benchmarks in this JSON")
  private @Nullable Path publish;

  @Option(
      names = "--only",
      paramLabel = "NAME",
      split = ",",
      description = "run only these benchmarks")
  private List<String> only = new ArrayList<>();

  @Option(names = "--json", description = "print one JSON object instead of the table")
  private boolean json;

  @Option(names = "--check", description = "exit with 1 if a target is missed")
  private boolean check;

  @Option(
      names = "--redis",
      paramLabel = "URI",
      description = {
        "measure this server against plain commands: round trip, hit, fill, herd and lock"
            + " handover. Existing data is untouched, and the run deletes its own keys. The"
            + " password comes from the environment variable "
            + PASSWORD_VARIABLE
      })
  private @Nullable String redis;

  @Option(
      names = "--plot",
      paramLabel = "FILE",
      description = "with --redis: write a text bar chart to this new file")
  private @Nullable Path plot;

  public BenchmarkCommand() {}

  /** Runs the command and exits with its exit code. */
  public static void main(String[] args) {
    System.exit(commandLine(new BenchmarkCommand()).execute(args));
  }

  static CommandLine commandLine(BenchmarkCommand command) {
    CommandLine line =
        new CommandLine(command)
            .setUsageHelpAutoWidth(false)
            .setUsageHelpWidth(100)
            .setExpandAtFiles(false)
            .setParameterExceptionHandler(BenchmarkCommand::handleUsageError);
    List<String> footer = new ArrayList<>(List.of("", "Benchmarks:"));
    for (Benchmark benchmark : Benchmark.values()) {
      footer.add(String.format("  %-14s %s", benchmark.title(), benchmark.summary()));
    }
    footer.addAll(Arrays.asList(line.getCommandSpec().usageMessage().footer()));
    line.getCommandSpec().usageMessage().footer(footer.toArray(String[]::new));
    return line;
  }

  /** Describes a usage error without echoing any argument that may contain a password. */
  private static String describeUsageError(ParameterException e, String[] args) {
    if (e instanceof UnmatchedArgumentException unmatched && !unmatched.getUnmatched().isEmpty()) {
      String first = unmatched.getUnmatched().get(0);
      return (first.startsWith("-")
              ? "Unknown option: '" + first.replaceFirst("(?s)^(--[\\w-]*|-.?).*", "$1") + "'"
              : "unexpected argument (not shown: it may hold a password)")
          + "; pass the server with --redis URI and the password in "
          + PASSWORD_VARIABLE;
    }
    String text = String.valueOf(e.getMessage());
    boolean repeats =
        Arrays.stream(args)
            .filter(arg -> arg.contains("@"))
            // Cut a comma-separated value to its first element, since errors quote only that part.
            .map(arg -> arg.replaceFirst("^--[a-z-]+=", "").split(",", -1)[0])
            .anyMatch(text::contains);
    return repeats ? "misplaced argument (not shown: it may hold a password)" : text;
  }

  private static int handleUsageError(ParameterException e, String[] args) {
    PrintWriter err = e.getCommandLine().getErr();
    err.println(describeUsageError(e, args));
    err.println("See ./paddock benchmark --help");
    return e.getCommandLine().getCommandSpec().exitCodeOnInvalidInput();
  }

  @Override
  public Integer call() {
    if (publish != null) {
      if (Objects.requireNonNull(spec).commandLine().getParseResult().matchedOptions().size() > 1) {
        throw usageError("--publish cannot be combined with other options");
      }
      return Publication.publish(publish, Path.of("docs"), System.err);
    }
    if (samples < 1 || samples > 100) {
      throw usageError("--samples must be between 1 and 100");
    }
    String redisUri = redis;
    if (redisUri != null) {
      if (!only.isEmpty() || check || samples != 1) {
        throw usageError("--redis cannot be combined with --only, --check or --samples");
      }
      String password = System.getenv(PASSWORD_VARIABLE);
      return runOnUserServer(
          redisUri, password, quick ? 40 : 400, json, plot, System.out, System.err);
    }
    if (plot != null) {
      throw usageError("--plot requires --redis");
    }
    return run(
        quick ? Scale.quickRun(samples) : Scale.fullRun(samples),
        benchmarks(),
        "./paddock benchmark" + arguments(),
        json,
        check,
        System.out,
        System.err);
  }

  private ParameterException usageError(String message) {
    return new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
  }

  /**
   * Benchmarks the user's own Redis, and returns the exit code.
   *
   * @param redisUri the Redis URI, which is never printed
   * @param password used if the URI has no password
   * @param plot the file for the bar chart, or null for no chart
   */
  static int runOnUserServer(
      String redisUri,
      @Nullable String password,
      int rounds,
      boolean json,
      @Nullable Path plot,
      PrintStream out,
      PrintStream progress) {
    String refused = plot == null ? "" : whyNotWritable(plot);
    if (!refused.isEmpty()) {
      progress.println("--plot: " + plot + " can't be written: " + refused);
      return 1;
    }
    List<UserServerBenchmark.StageResult> measured;
    List<Unmeasured> unmeasured = new ArrayList<>();
    String address;
    try {
      String uri = RedisUriText.withCredentials(redisUri, null, password);
      try (UserServerBenchmark server = new UserServerBenchmark(uri, rounds, progress)) {
        measured = server.measure(unmeasured);
      }
      RedisURI parsed = RedisURI.create(uri);
      address = parsed.getHost() + ":" + parsed.getPort();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 1;
    } catch (IllegalArgumentException e) {
      progress.println("--redis: " + e.getMessage());
      return 2;
    } catch (RuntimeException e) {
      String reason = UserServerBenchmark.reason(e);
      progress.println("The server can't be measured: " + reason);
      progress.println(
          reason.contains("password")
              ? "A password is taken from " + PASSWORD_VARIABLE + " if the URI has none."
              : "./paddock doctor can help diagnose the problem.");
      return 1;
    }
    out.print(
        json
            ? UserServerReport.json(address, measured, unmeasured) + "\n"
            : address + "\n\n" + UserServerReport.table(measured) + formatUnmeasured(unmeasured));
    out.flush();
    if (plot != null) {
      try {
        Files.writeString(plot, UserServerReport.plot(measured), StandardOpenOption.CREATE_NEW);
      } catch (IOException e) {
        progress.println("--plot: " + plot + " can't be written: " + e);
        return 1;
      }
    }
    return unmeasured.isEmpty() ? 0 : 1;
  }

  /** Returns why the file cannot be created, or an empty string if it can. */
  private static String whyNotWritable(Path plot) {
    if (Files.exists(plot, LinkOption.NOFOLLOW_LINKS)) {
      return "the file already exists";
    }
    Path folder = plot.toAbsolutePath().getParent();
    return folder == null || !Files.isDirectory(folder)
        ? "the directory does not exist"
        : Files.isWritable(folder) ? "" : "the directory is not writable";
  }

  private String arguments() {
    CommandSpec known = spec;
    return known == null
        ? ""
        : known.commandLine().getParseResult().originalArgs().stream()
            .map(argument -> " " + argument)
            .reduce("", String::concat);
  }

  /** Returns the benchmarks that {@code --only} selects, in table order. Rejects unknown names. */
  Set<Benchmark> benchmarks() {
    for (String name : only) {
      if (!Benchmark.titles().contains(name)) {
        String message =
            "--only: unknown benchmark \""
                + name
                + "\"; choose from "
                + String.join(", ", Benchmark.titles());
        CommandSpec known = spec;
        throw known == null
            ? new IllegalStateException(message)
            : new ParameterException(known.commandLine(), message);
      }
    }
    Set<Benchmark> chosen = EnumSet.allOf(Benchmark.class);
    chosen.removeIf(benchmark -> !only.isEmpty() && !only.contains(benchmark.title()));
    return chosen;
  }

  /**
   * Runs the benchmarks, prints their results to {@code out}, and returns the exit code.
   *
   * @param command the command line to show in the report
   * @param check whether a missed target is a failure
   */
  static int run(
      Scale scale,
      Set<Benchmark> benchmarks,
      String command,
      boolean json,
      boolean check,
      PrintStream out,
      PrintStream progress) {
    Instant began = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    List<ResultLine> lines = new ArrayList<>();
    List<Unmeasured> unmeasured = new ArrayList<>();
    String redis;
    try (Testbed testbed = new Testbed(scale, BenchmarkCommand.class, progress)) {
      Suite suite = new Suite(testbed);
      redis = testbed.redisVersion();
      for (Benchmark benchmark : benchmarks) {
        measure(testbed, suite, benchmark, lines, unmeasured);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 1;
    } catch (RuntimeException e) {
      progress.println("The benchmarks could not start: " + e);
      return 1;
    }
    JsonReport report =
        new JsonReport(
            command,
            began.toString(),
            Runtime.getRuntime().availableProcessors(),
            Machine.describe(),
            Runtime.version().toString(),
            redis,
            scale.quick(),
            lines,
            unmeasured);
    out.print(json ? Json.write(report) + "\n" : text(report));
    out.flush();
    return exitCode(lines, unmeasured, check);
  }

  static int exitCode(List<ResultLine> lines, List<Unmeasured> unmeasured, boolean check) {
    boolean missed = lines.stream().anyMatch(ResultLine::missed);
    return !unmeasured.isEmpty() || (check && missed) ? 1 : 0;
  }

  private static void measure(
      Testbed testbed,
      Suite suite,
      Benchmark benchmark,
      List<ResultLine> lines,
      List<Unmeasured> unmeasured)
      throws InterruptedException {
    long start = System.nanoTime();
    testbed.log(benchmark.title() + ": " + benchmark.summary());
    try {
      lines.addAll(suite.measure(benchmark));
    } catch (IOException | RuntimeException e) {
      testbed.log("  could not be measured: " + e);
      unmeasured.add(new Unmeasured(benchmark.title(), e.toString()));
    }
    testbed.log(String.format(Locale.ROOT, "  %.1f s", (System.nanoTime() - start) / 1e9));
  }

  private static String text(JsonReport report) {
    StringBuilder text = new StringBuilder();
    text.append(
        String.format(
            Locale.ROOT,
            "%s%n%s, %d processors, Java %s, Redis %s%n%n",
            report.command(),
            report.began(),
            report.processors(),
            report.java(),
            report.redis()));
    text.append(Table.draw(report.lines()));
    return text + formatUnmeasured(report.unmeasured());
  }

  private static String formatUnmeasured(List<Unmeasured> unmeasured) {
    StringBuilder text = new StringBuilder();
    for (Unmeasured benchmark : unmeasured) {
      text.append("NOT MEASURED: ")
          .append(benchmark.benchmark())
          .append(": ")
          .append(benchmark.reason())
          .append('\n');
    }
    return text.toString();
  }
}
