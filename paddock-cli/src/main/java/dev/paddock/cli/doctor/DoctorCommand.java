/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.cli.common.Durations;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.common.WordWrap;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Terminal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "doctor",
    description = {
      "Checks a Redis deployment for problems that affect caches and leases, and"
          + " prints the minimal ACL. Runs a real fill, invalidation, notification and"
          + " lease on short-lived keys under <prefix>paddock-doctor:, unless --read-only"
          + " is set. The lease advances one fencing counter. Run it as the application's Redis user.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ./paddock doctor --redis redis://localhost:6379 --prefix shop:",
      "  ./paddock doctor --print-acl --prefix shop: --for spring,leases,cluster",
      "  ./paddock doctor --redis redis-sentinel://s1:26379,s2:26379/0#mymaster --for cache",
      "  ./paddock doctor --redis redis://node1:6379,node2:6379 --json",
      "  ./paddock doctor --redlock redis://a:6379 redis://b:6379 redis://c:6379",
      "  PADDOCK_REDIS_PASSWORD=... ./paddock doctor --redis rediss://host:6380 --user shop",
      "",
      "Exit code: 0 if healthy, 1 for warnings, 2 for faults, 64 for invalid arguments.",
      "An unreachable Redis is a fault, and a check whose command is denied is a warning.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
public final class DoctorCommand implements Callable<Integer> {
  private static final int PINGS_MAX = 100_000;
  private static final int ADVICE_WIDTH = 72;

  @Spec private @Nullable CommandSpec spec;

  @Mixin private AddressOptions addressOptions = new AddressOptions();

  @Option(
      names = "--for",
      paramLabel = "FEATURE",
      completionCandidates = Feature.Names.class,
      split = ",",
      description =
          "what the application uses: ${COMPLETION-CANDIDATES} (default: cache,"
              + " near-cache, tags, leases, and with --print-acl also spring, outbox,"
              + " load-limit). spring,near-cache covers client tracking. The topology and locks in use are detected; naming only a topology keeps the defaults")
  private List<String> featureNames = new ArrayList<>();

  @Option(
      names = "--prefix",
      paramLabel = "TEXT",
      description =
          "the application's key prefix, such as shop:, for the trial keys and the ACL;"
              + " repeatable (default: none)")
  private List<String> prefixes = new ArrayList<>();

  @Option(
      names = "--read-only",
      description = "write nothing: skip the fill, invalidation, notification and lease")
  private boolean readOnly;

  @Option(
      names = "--print-acl",
      description =
          "print only the minimal ACL for the chosen features, without a password;"
              + " needs no server")
  private boolean printAcl;

  @Option(
      names = "--longest-lease",
      paramLabel = "TIME",
      defaultValue = "1m",
      converter = Durations.class,
      description = "must match the Redlock's longestLease (default: ${DEFAULT-VALUE})")
  private Duration longestLease = Duration.ofMinutes(1);

  @Option(
      names = "--command-timeout",
      paramLabel = "TIME",
      defaultValue = "1s",
      converter = Durations.class,
      description =
          "the application's commandTimeout, to assess latency (default: ${DEFAULT-VALUE})")
  private Duration commandTimeout = Duration.ofSeconds(1);

  @Option(
      names = "--pings",
      paramLabel = "N",
      defaultValue = "100",
      description = "round trips to measure, for at most 5 s (default: ${DEFAULT-VALUE})")
  private int pings;

  @Option(
      names = "--scan-keys",
      paramLabel = "N",
      defaultValue = "200000",
      description =
          "approximate number of keys to scan per primary, 0 to skip (default: ${DEFAULT-VALUE})")
  private long scanKeys;

  @Option(names = "--json", description = "print JSON instead of text")
  private boolean json;

  /**
   * The JSON output.
   *
   * @param redis the address that was checked, without credentials
   * @param level the most severe level among the findings
   */
  record Report(
      String redis,
      Finding.Level level,
      long warnings,
      long faults,
      List<Finding> findings,
      String acl) {}

  @Override
  public Integer call() throws InterruptedException {
    if (spec == null) {
      throw new IllegalStateException("no command line");
    }
    Terminal terminal = Terminal.of(spec.commandLine());
    if (printAcl && !addressOptions.hasAddress()) {
      return printAcl(terminal, acl(false));
    }
    Doctor.Settings settings = settings();
    Doctor.Result result = Doctor.run(settings, terminal, printAcl);
    List<Finding> findings = result.findings();
    if (printAcl) {
      if (!result.reachable()) {
        terminal.printError(
            "Cannot connect to "
                + settings.address()
                + " to detect its topology. For a cluster, add cluster to --for.");
      }
      return printAcl(terminal, result.acl());
    }
    long faults = count(findings, Finding.Level.FAULT);
    long warnings = count(findings, Finding.Level.WARNING);
    Finding.Level worst =
        faults > 0 ? Finding.Level.FAULT : warnings > 0 ? Finding.Level.WARNING : Finding.Level.OK;
    if (json) {
      terminal.println(
          Json.write(
              new Report(
                  settings.address().displayName(),
                  worst,
                  warnings,
                  faults,
                  findings,
                  result.acl().command())));
    } else {
      print(terminal, settings, result);
    }
    return switch (worst) {
      case OK -> ExitCodes.OK;
      case WARNING -> ExitCodes.NEGATIVE_RESULT;
      case FAULT -> ExitCodes.FAULT;
    };
  }

  private int printAcl(Terminal terminal, Acl acl) {
    terminal.println(json ? Json.write(Map.of("acl", acl.command())) : acl.command());
    return ExitCodes.OK;
  }

  private static long count(List<Finding> findings, Finding.Level level) {
    return findings.stream().filter(finding -> finding.level() == level).count();
  }

  /**
   * Groups findings by server. A finding shared by several servers appears once, under all their
   * names.
   */
  static Map<String, List<Finding>> groupByServer(List<Finding> findings) {
    Map<Finding, Set<String>> nodes = new LinkedHashMap<>();
    for (Finding finding : findings) {
      nodes.computeIfAbsent(withoutServer(finding), _ -> new LinkedHashSet<>()).add(finding.node());
    }
    Map<String, List<Finding>> sections = new LinkedHashMap<>();
    nodes.forEach((finding, names) ->
        sections.computeIfAbsent(String.join(", ", names), _ -> new ArrayList<>()).add(finding));
    return sections;
  }

  /** Clears the server name so that equal findings merge. Latency and clock findings keep it. */
  private static Finding withoutServer(Finding finding) {
    return finding.check().equals("latency") || finding.check().equals("clock")
        ? finding
        : new Finding(finding.level(), finding.check(), "", finding.text(), finding.advice());
  }

  private static void print(Terminal terminal, Doctor.Settings settings, Doctor.Result result) {
    terminal.println(
        settings.address().displayName()
            + ", checked for "
            + result.acl().features().stream()
                .map(Feature::option)
                .collect(Collectors.joining(", ")));
    Map<String, List<Finding>> sections = groupByServer(result.findings());
    sections.forEach((nodes, inside) -> {
      terminal.println("");
      terminal.printStyled("", "bold", nodes.isEmpty() ? "deployment" : nodes, "");
      inside.forEach(finding -> print(terminal, finding));
    });
    if (result.reachable()) {
      terminal.println("");
      terminal.println("Minimal ACL (see docs/operations/redis.md#acl):");
      terminal.println("  " + result.acl().command());
    }
    List<Finding> printed = sections.values().stream().flatMap(List::stream).toList();
    long faults = count(printed, Finding.Level.FAULT);
    long warnings = count(printed, Finding.Level.WARNING);
    terminal.println("");
    if (faults == 0 && warnings == 0) {
      String verdict =
          settings.readOnly()
              ? "No problems found. Writes were not tried (--read-only)."
              : "All is well.";
      terminal.printStyled("", "fg(green)", verdict, "");
    } else {
      terminal.println(
          (faults == 1 ? "1 fault, " : faults + " faults, ")
              + (warnings == 1 ? "1 warning." : warnings + " warnings."));
    }
  }

  private static void print(Terminal terminal, Finding finding) {
    String rest = String.format(Locale.ROOT, "  %-12s  %s", finding.check(), finding.text());
    switch (finding.level()) {
      case OK -> terminal.printStyled("  ", "fg(green)", "OK     ", rest);
      case WARNING -> terminal.printStyled("  ", "fg(yellow)", "warning", rest);
      case FAULT -> terminal.printStyled("  ", "fg(red),bold", "FAULT  ", rest);
    }
    if (!finding.advice().isEmpty()) {
      String start = " ".repeat(25) + "-> ";
      for (String line : WordWrap.lines(finding.advice(), ADVICE_WIDTH)) {
        terminal.println(start + line);
        start = " ".repeat(28);
      }
    }
  }

  private Acl acl(boolean redlock) {
    // By default, check only the common features, but print an ACL that also covers Spring, the
    // outbox and load limits.
    List<Feature> defaults =
        printAcl
            ? List.of(Feature.NEAR_CACHE, Feature.LOAD_LIMIT, Feature.OUTBOX, Feature.LEASES)
            : List.of(Feature.NEAR_CACHE, Feature.TAGS, Feature.LEASES);
    try {
      return new Acl(
          Feature.parse(featureNames, defaults, redlock),
          prefixes.isEmpty() ? List.of("") : prefixes,
          true);
    } catch (IllegalArgumentException e) {
      throw usageError("--for: " + e.getMessage());
    }
  }

  private Doctor.Settings settings() {
    var address = addressOptions.address();
    if (pings < 1 || pings > PINGS_MAX) {
      throw usageError("--pings: must be from 1 to " + PINGS_MAX + ", is " + pings);
    }
    if (scanKeys < 0) {
      throw usageError("--scan-keys: must not be negative, is " + scanKeys);
    }
    return new Doctor.Settings(
        address,
        addressOptions.timeout(),
        longestLease,
        commandTimeout,
        acl(address.isRedlock()),
        readOnly,
        pings,
        scanKeys);
  }

  private ParameterException usageError(String message) {
    if (spec == null) {
      throw new IllegalStateException(message);
    }
    return new ParameterException(spec.commandLine(), message);
  }
}
