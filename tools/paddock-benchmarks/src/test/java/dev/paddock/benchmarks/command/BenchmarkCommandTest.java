/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.results.Target;
import dev.paddock.benchmarks.results.Unmeasured;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class BenchmarkCommandTest {
  private final BenchmarkCommand command = new BenchmarkCommand();
  private final CommandLine line = BenchmarkCommand.commandLine(command);

  @Test
  void onlyOption_twoNames_selectsThemInTableOrder() {
    line.parseArgs("--only", "herd,hit");
    assertThat(command.benchmarks()).containsExactly(Benchmark.HIT, Benchmark.HERD);
  }

  @Test
  void onlyOption_omitted_selectsAllBenchmarks() {
    line.parseArgs("--quick");
    assertThat(command.benchmarks()).containsExactly(Benchmark.values());
  }

  @Test
  void onlyOption_unknownName_isRejectedListingTheValidNames() {
    StringWriter err = new StringWriter();
    line.setErr(new PrintWriter(err));
    assertThat(line.execute("--only", "hits")).isEqualTo(2);
    assertThat(err.toString()).contains("\"hits\"", "hot-key", "join");
  }

  @Test
  void invalidOptions_areRefusedBeforeAnythingRuns() {
    Map.of(
            "--samples=0",
            "between 1 and 100",
            "--samples=101",
            "between 1 and 100",
            "--publish=run.json --quick",
            "cannot be combined")
        .forEach((args, message) -> {
          StringWriter err = new StringWriter();
          assertThat(line.setErr(new PrintWriter(err)).execute(args.split(" ", -1))).isEqualTo(2);
          assertThat(err.toString()).contains(message);
        });
  }

  @Test
  void help_listsAllBenchmarksAndOptions() {
    String help = line.getUsageMessage();
    assertThat(help).contains(Benchmark.titles());
    assertThat(help).contains("--quick", "--only", "--json", "--check").doesNotContain("worker");
  }

  @Test
  void helpTextFile_matchesTheCommandsUsage() throws IOException {
    assertThat(Files.readString(Path.of("help.txt")))
        .as("paddock-benchmarks/help.txt, which ./paddock prints without a build")
        .isEqualTo(line.getUsageMessage());
  }

  @Test
  void exitCode_missedTarget_isOneOnlyWithTheCheckOption() {
    double[] two = {2};
    List<ResultLine> missed = List.of(new Row(Benchmark.HERD, "", "", Target.atMost(1)).of(two));
    List<ResultLine> reached = List.of(new Row(Benchmark.HERD, "", "", Target.atMost(2)).of(two));
    List<ResultLine> reported = List.of(new Row(Benchmark.HERD, "", "", null).of(two));
    assertThat(BenchmarkCommand.exitCode(missed, List.of(), false)).isZero();
    assertThat(BenchmarkCommand.exitCode(missed, List.of(), true)).isEqualTo(1);
    assertThat(BenchmarkCommand.exitCode(reached, List.of(), true)).isZero();
    assertThat(BenchmarkCommand.exitCode(reported, List.of(), true)).isZero();
  }

  @Test
  void exitCode_unmeasuredBenchmark_isOne() {
    List<Unmeasured> unmeasured = List.of(new Unmeasured("herd", "why"));
    assertThat(BenchmarkCommand.exitCode(List.of(), unmeasured, false)).isEqualTo(1);
  }

  @Test
  void passwordInAnInvalidArgument_isNotPrintedInTheUsageError() {
    for (String args :
        List.of(
            "redis://:hunter2@h",
            "-a hunter2",
            "--password=hunter2",
            "--only redis://:hunter2@h",
            "--plot --redis=redis://:hunter2@h")) {
      StringWriter err = new StringWriter();
      assertThat(line.setErr(new PrintWriter(err)).execute(args.split(" ", -1))).isEqualTo(2);
      assertThat(err.toString()).contains("--help").doesNotContain("hunter2");
    }
  }
}
