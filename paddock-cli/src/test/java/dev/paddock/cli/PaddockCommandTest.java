/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

final class PaddockCommandTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int execute(String... args) {
    CommandLine command = PaddockCommand.commandLine();
    command.setOut(new PrintWriter(out));
    command.setErr(new PrintWriter(err));
    return command.execute(args);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--processes|1|whole number from 2 to 8",
        "--processes|9|whole number from 2 to 8",
        "--processes|two|whole number from 2 to 8",
        "--callers|4|whole number from 5 to 200",
        "--callers|201|whole number from 5 to 200",
        "--callers|99999999999|whole number from 5 to 200",
        "--load-time|99ms|duration from 100ms to 5000ms",
        "--load-time|6s|duration from 100ms to 5000ms",
        "--load-time|200|duration from 100ms to 5000ms",
        "--lease|49ms|duration from 50ms to 150ms",
        "--lease|151ms|duration from 50ms to 150ms",
        "--repeat|0|whole number from 1 to 100",
        "--repeat|101|whole number from 1 to 100"
      })
  void demo_badValue_isRefusedWithOptionValueAndRange(String option, String value, String range) {
    assertThat(execute("demo", option, value)).isEqualTo(2);
    assertThat(err.toString())
        .startsWith(option + ": must be a " + range)
        .contains("is \"" + value + "\"")
        .contains("See ./paddock demo --help");
    assertThat(out.toString()).isEmpty();
  }

  @Test
  void demo_unknownExperiment_isRejectedListingTheValidNames() {
    assertThat(execute("demo", "--only", "unprotected,stampede")).isEqualTo(2);
    assertThat(err.toString())
        .contains("no experiment \"stampede\"")
        .contains("unprotected, in-process, check-then-set, setnx-then-expire")
        .contains("paddock-churn, paddock-failing");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--lease|1s|from 50ms to 150ms (a quarter to three quarters of the load time)|150ms|0.15s",
        "--load-time|6s|from 100ms to 5000ms|5000ms|5s"
      })
  void demo_badDuration_isRejectedWithValidExamples(
      String option, String value, String range, String millis, String seconds) {
    assertThat(execute("demo", option, value)).isEqualTo(2);
    assertThat(err.toString()).contains(range + ", such as " + millis + " or " + seconds + ", is");
    for (String example : List.of(millis, seconds)) {
      // Pass the example with an invalid --only. If the error is about --only, the example was
      // accepted.
      err.getBuffer().setLength(0);
      assertThat(execute("demo", option, example, "--only=none")).isEqualTo(2);
      assertThat(err.toString()).startsWith("--only:");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "http://:geheim@localhost|it does not begin with redis://, rediss://",
        "redis://|a host is missing",
        "redis://localhost/geheim|not a database number",
        "rediss://:geheim/geheim@127.0.0.1:6379|percent-encode",
        "redis://localhost?timeout=5s|connectTimeout",
        "redis://:geheim@localhost:1,localhost:2/7|a cluster has only database 0",
        "redis-sentinel://:geheim@localhost:1|name-of-the-primary",
        "redis-sentinel://:geheim@localhost:0#mymaster|port must be a number from 1 to 65535"
      })
  void demo_badUri_isRejectedWithoutPrintingThePassword(String uri, String reason) {
    // Name an unknown experiment, so that the demo never connects even if it accepts the URI.
    assertThat(execute("demo", "--redis", uri, "--only=none")).isEqualTo(2);
    assertThat(err.toString())
        .startsWith("--redis: malformed Redis URI: ")
        .contains(reason, "redis://user:password@host:6379/0")
        .doesNotContain("geheim");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--version", "-V", "demo --version", "demo -V"})
  void versionRequest_printsThePaddockAndJavaVersionsAndExitsWithZero(String arguments) {
    assertThat(execute(arguments.split(" ", -1))).isZero();
    assertThat(out.toString())
        .matches("Paddock \\d+\\.\\d+\\.\\d+\\S* \\(Java \\S+\\) \\(commit \\w+\\)\\R");
  }

  @Test
  void demo_unknownTopology_isRejectedListingTheValidNames() {
    assertThat(execute("demo", "--topology", "sharded")).isEqualTo(2);
    assertThat(err.toString())
        .startsWith("--topology: must be one of standalone, replicas, sentinel, cluster,")
        .contains("is \"sharded\"");
  }

  @Test
  void demo_topologyAndRedisOptionsTogether_areRejected() {
    assertThat(execute("demo", "--topology=cluster", "--redis=redis://localhost")).isEqualTo(2);
    assertThat(err.toString())
        .startsWith("--topology and --redis are mutually exclusive: the first");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--topology=standalone|paddock-failover|--topology sentinel or --topology cluster",
        "--topology=sentinel|paddock-migrated|--topology cluster",
        "--redis=redis://localhost:1,localhost:2|paddock-migrated|--topology cluster"
      })
  void demo_experimentUnsupportedOnTheTopology_isRejectedWithAlternatives(
      String servers, String name, String advice) {
    assertThat(execute("demo", servers, "--only", name)).isEqualTo(2);
    assertThat(err.toString()).startsWith("--only: " + name).contains("use " + advice);
  }

  @Test
  void demo_unknownOption_isRefused() {
    assertThat(execute("demo", "--proceses", "4")).isEqualTo(2);
    assertThat(err.toString()).contains("--proceses");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "lease foo|there is no command \"foo\": there are show, watch, list, release|64",
        "cache clear posts|there is no command \"clear\": there are show, invalidate, watch|64",
        "doktor|there is no command \"doktor\": there are advise, demo|2",
        "lease --foo|Unknown option: '--foo'|64"
      })
  void unknownCommand_isRejectedListingTheValidCommands(String args, String reason, int code) {
    assertThat(execute(args.split(" ", -1))).isEqualTo(code);
    assertThat(err.toString()).contains(reason).doesNotContain("rehearse");
  }

  @Test
  void missingCommand_isRejectedWithUsage() {
    assertThat(execute()).isEqualTo(2);
    assertThat(err.toString()).contains("demo");
  }

  @Test
  void demoHelp_explainsTheOutputColumns() {
    assertThat(execute("demo", "--help")).isZero();
    assertThat(out.toString()).contains("waitMillis", "beyond the load", "Exit code");
  }

  @Test
  void topLevelHelp_hidesTheInternalCommand() {
    assertThat(execute("--help")).isZero();
    assertThat(out.toString()).contains("demo").doesNotContain("rehearse");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "doctor redis://:hunter2@localhost",
        "doctor -a hunter2",
        "doctor -ahunter2",
        "doctor --password hunter2",
        "doctor --password=hunter2",
        "doctor --ask-password hunter2",
        "doctor --ask-password=hunter2",
        "doctor --timeout redis://:hunter2@h",
        "doctor --user --redis=redis://:hunter2@h",
        "doctor --redis=redis://h --for redis://:hunter2,x@h",
        "--redis=redis://:hunter2@h doctor",
        "lease redis://:hunter2@h",
        "demo redis://:hunter2@h"
      })
  void misplacedPassword_isNotEchoed(String args) {
    assertThat(execute(args.split(" ", -1))).isIn(2, 64);
    assertThat(err.toString()).contains("--help").doesNotContain("hunter2");
  }

  @Test
  void keyStartingWithAnAtSign_isNotExpandedAsAnArgumentFile(@TempDir Path folder)
      throws IOException {
    for (String key : List.of("@" + Files.writeString(folder.resolve("bob"), "alice"), "@@bob")) {
      assertThat(
              PaddockCommand.commandLine()
                  .parseArgs("cache", "invalidate", "users", key)
                  .subcommand()
                  .subcommand()
                  .matchedPositionalValue(1, ""))
          .isEqualTo(key);
    }
  }

  @Test
  void usageError_quotingAFile_escapesItsControlCharacters(@TempDir Path folder)
      throws IOException {
    Path scrape =
        Files.writeString(folder.resolve("scrape"), "paddock_read_total{cache=\"a\033[2J\"} 1\n");

    execute("advise", "--metrics", scrape.toString(), "--cache", "b", "--ttl", "1m");

    assertThat(err.toString()).contains("a\\u001b[2J").doesNotContain("\033");
  }

  @Test
  void crashingCommand_exitsWith70_andHidesTheExceptionMessage() {
    Runnable broken =
        () -> {
          throw new IllegalStateException("hunter2");
        };
    CommandLine command =
        PaddockCommand.commandLine()
            .addSubcommand(
                "broken", CommandSpec.wrapWithoutInspection(broken).exitCodeOnInvalidInput(64))
            .setErr(new PrintWriter(err));
    assertThat(command.execute("broken")).isEqualTo(70);
    assertThat(err.toString()).contains("IllegalStateException").doesNotContain("hunter2");
  }

  @Test
  void shellCompletion_coversEveryLauncherCommand() throws IOException {
    assertThat(execute("completion", "bash")).isZero();
    String script = Files.readString(Path.of("..", "paddock"));
    String usage = script.substring(script.indexOf("Usage: ./paddock"), script.lastIndexOf("EOF"));
    assertThat(Pattern.compile("(?m)^  ([a-z]+)").matcher(usage).results())
        .isNotEmpty()
        .allSatisfy(
            name -> assertThat(out.toString()).contains("_picocli_paddock_" + name.group(1)));
  }
}
