/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code .ci/run} with fake steps. */
final class GateTest {
  @TempDir private Path home;

  @BeforeEach
  void install() throws IOException {
    Files.createDirectory(home.resolve(".ci"));
    Files.createDirectory(home.resolve("target"));
    Files.copy(Path.of("../.ci/run"), home.resolve(".ci/run"));
    Files.createFile(home.resolve(".ci/programs.sh"));
    for (String step :
        List.of("paddock", ".ci/lint-scripts", ".ci/compatibility", ".ci/consumer")) {
      program(step, "");
    }
  }

  private void program(String name, String script) throws IOException {
    Path file = Files.writeString(home.resolve(name), "#!/bin/sh\necho ran $0 $*\n" + script);
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  private String run(int exitCode, String... args) throws Exception {
    ProcessBuilder builder = new ProcessBuilder("bash", home + "/.ci/run");
    builder.command().addAll(List.of(args));
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  @Test
  void failedStep_isNotRetried_andIsListedAfterAllOthersHaveRun() throws Exception {
    program(
        "paddock",
        "[ $# != 1 ] || { echo ./paddock test BadIT >target/test-quick-failed.log; exit 1; }");

    assertThat(run(1))
        .containsOnlyOnce("ran ./paddock test\n")
        .contains("ran .ci/lint-scripts", "ran ./paddock test --ci", "ran .ci/consumer")
        .endsWith("  .ci/run --only quick\n    ./paddock test BadIT\n");
  }

  @Test
  void failedBackgroundStep_failsTheRun_andShowsItsOutput() throws Exception {
    program(".ci/linkage", "");
    program(".ci/lint-scripts", "echo unused variable >&2; exit 1");

    assertThat(run(1))
        .containsOnlyOnce("ran .ci/lint-scripts")
        .contains("unused variable", "passed  linkage", "passed  consumer")
        .endsWith("class:\n  .ci/run --only scripts\n");
  }

  @Test
  void fullOption_passesTheStepOn() throws Exception {
    assertThat(run(0, "--full", "--only", "boot")).endsWith("/paddock test --full --only boot\n");
  }

  @Test
  void jobsOption_listsEveryStep_andTheLastPartOfCiTakesAllOtherModules() throws Exception {
    List<String> jobs = run(0, "--jobs").lines().toList();
    assertThat(jobs)
        .startsWith("lint", "scripts", "compatibility", "linkage", "quick")
        .endsWith("ci-others", "consumer");

    StringBuilder others = new StringBuilder("ran ./paddock test --ci --no-lint");
    for (String job : jobs.subList(jobs.indexOf("quick") + 1, jobs.indexOf("ci-others"))) {
      String module = job.substring("ci-".length());
      assertThat(run(0, "--only", job)).contains("--ci --no-lint --module " + module + "\n");
      others.append(" --except=").append(module);
    }
    assertThat(run(0, "--only", "ci-others")).startsWith(others + "\n");
  }

  @Test
  void failedLint_endsTheRun() throws Exception {
    program("paddock", "exit 1");
    assertThat(run(1)).containsOnlyOnce("ran ").endsWith("--only lint\n");
  }

  @Test
  void onlyOption_runsOneStep_andRejectsAnUnknownStep() throws Exception {
    assertThat(run(0, "--only", "consumer")).containsOnlyOnce("ran ").contains(".ci/consumer");
    assertThat(run(0, "--only", "scripts")).containsOnlyOnce("ran ").contains(".ci/lint-scripts");
    assertThat(run(2, "--only", "consume")).contains("Steps: lint").doesNotContain("ran ");
  }
}
