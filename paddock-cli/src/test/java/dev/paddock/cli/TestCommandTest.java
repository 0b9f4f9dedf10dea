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
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code ./paddock test}, with a fake Maven that writes a given test report. */
@Tag("ci")
final class TestCommandTest {
  @TempDir private Path home;

  @BeforeEach
  void install() throws IOException {
    for (String file :
        List.of(
            "paddock",
            "pom.xml",
            "build/project.sh",
            "build/test.sh",
            "build/test-lanes.sh",
            "build/test-summary.sh")) {
      write(file, Files.readString(Path.of("..", file)));
    }
    write("build/archive.properties", "archive.commit=0123abc\n");
    write("output", "");
    write("paddock-core/src/test/java/p/GoodIT.java", "");
    maven(0, "");
    program("npm", "#!/bin/sh\nexit 1");
  }

  private Path write(String name, String text) throws IOException {
    Files.createDirectories(home.resolve(name).getParent());
    return Files.writeString(home.resolve(name), text);
  }

  private void maven(int exitCode, String report) throws IOException {
    write("report", report);
    String script =
        """
        #!/bin/sh
        echo "mvn $*"
        echo '[INFO] paddock-core ..... SUCCESS [  8.457 s]'
        cat output
        mkdir -p paddock-core/target/failsafe-reports
        cp report paddock-core/target/failsafe-reports/TEST-a.xml
        """;
    program("mvn", script + "exit " + exitCode);
  }

  private void program(String name, String script) throws IOException {
    assertThat(write("bin/" + name, script).toFile().setExecutable(true)).isTrue();
  }

  private String run(int exitCode, String... args) throws Exception {
    List<String> command = new ArrayList<>(List.of("bash", home + "/paddock", "test"));
    command.addAll(List.of(args));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("PATH", home + "/bin:" + System.getenv("PATH"));
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  @ParameterizedTest
  @CsvSource({
    "--ful, unknown argument --ful",
    "--redis=redis://:hunter2@h, unknown argument --redis",
    "--module, --module takes one of: bom core",
    "--module nothing, --module takes one of: bom core",
    "--module core --module redis, only once",
    "--except core, --except needs --ci",
    "--ci --except nothing, --except takes one of: bom core",
    "--ci --full, choose one",
    "--only tests, --only needs --full",
    "--full --only, --only takes one of: lint tests",
    "--full --only=test, --only takes one of: lint tests",
    "--lint --no-lint, choose one",
    "MissingIT, there is no test class MissingIT",
    "GoodIT --module redis, there is no test class GoodIT in paddock-redis",
    "GoodIT --ci, leave out --ci",
    "GoodIT GoodIT, only one test",
    "GoodIT --repeat 0, positive number",
    "GoodIT --repeat, positive number",
    "--repeat 2, needs the name"
  })
  void badArguments_areRefusedBeforeTheBuild(String args, String message) throws Exception {
    assertThat(run(2, args.split(" ", -1))).contains(message).doesNotContain("mvn", "hunter2");
  }

  @ParameterizedTest
  @CsvSource({"simulation", "paddock-simulation", "tools/paddock-simulation/"})
  void moduleOption_anyFormOfTheName_testsOnlyThatModule(String name) throws Exception {
    Path earlier = write("paddock-core/target/selected", "");

    run(0, "--module", name);

    assertThat(home.resolve("target/test-quick.log"))
        .content()
        .contains("-pl tools/paddock-simulation -am");
    assertThat(home.resolve("tools/paddock-simulation/target/selected")).exists();
    assertThat(earlier).doesNotExist();
  }

  @Test
  void summary_countsTheSkippedSuites_andALogListsThem() throws Exception {
    write("paddock-etcd/src/test/SlowIT.java", "@Tag(\"ci\")");
    maven(
        0,
        """
        <testcase name="a" classname="p.GoodIT"/>
        <testcase name="b" classname="p.DisabledIT">
          <skipped message="needs Java 21"/>
        </testcase>
        <testcase name="c" classname="p.AbortedIT">
          <skipped type="x"><![CDATA[org.opentest4j.TestAbortedException: no TLS
        ]]></skipped>
        </testcase>
        """);

    assertThat(run(0))
        .contains(": 6, listed in target/test-quick-skipped.log", "1 passed, 0 failed, 2 skipped")
        .doesNotContain("SlowIT", "AbortedIT", home.toString());
    assertThat(skipped())
        .contains(
            "SlowIT: left to ./paddock test --ci",
            "AbortedIT: no TLS",
            "DisabledIT: needs Java 21");
  }

  private String skipped() throws IOException {
    return Files.readString(home.resolve("target/test-quick-skipped.log"));
  }

  @Test
  void testNameWithRepeatTwo_runsTwiceInItsModuleWithNoTagsExcluded() throws Exception {
    maven(0, "<testcase name=\"a\" classname=\"p.GoodIT\"/>\n");

    assertThat(run(0, "GoodIT#a", "--repeat", "2")).contains("2 passed, 0 failed");
    assertThat(mavenCalls("named"))
        .hasSize(2)
        .last()
        .asString()
        .contains("-pl paddock-core -am", "-Dit.test=GoodIT#a,", "-DexcludedGroups= ");
  }

  @Test
  void namedMethod_thatMatchesNothing_failsAndIsNotRepeated() throws Exception {
    assertThat(run(1, "p.GoodIT#typo", "--repeat=3")).contains("No test matches p.GoodIT#typo");
    assertThat(mavenCalls("named")).hasSize(1);
  }

  @Test
  void output_showsModulesAndFailures_andPointsToTheFullLog() throws Exception {
    write(
        "output",
        """
        [INFO] Building paddock-core 1.0 [3/26]
        [INFO] Running p.GoodIT
        [ERROR] p.BadIT.a <<< FAILURE!
        java.lang.AssertionError: wrong
        [INFO] Results:
        chatter
        """);

    assertThat(run(0))
        .containsSubsequence("[3/26] paddock-core", "p.BadIT.a", "wrong", "target/test-quick.log")
        .doesNotContain("GoodIT", "chatter");
    assertThat(home.resolve("target/test-quick.log")).content().contains("GoodIT", "chatter");
  }

  @Test
  void modulesSkippedByTheQuickTier_areTestedByTheCiTier() throws Exception {
    run(0);
    assertThat(skipped())
        .contains("spring-boot-compat", "paddock-simulation: left to ./paddock test --ci");
    String leftOut = mavenCalls("quick").get(0).replaceAll(".* -pl (\\S+) .*", "$1");
    assertThat(Stream.of(leftOut.replace("!", "").split(",", -1)).distinct())
        .hasSize(13)
        .filteredOn(module -> !module.equals("tools/paddock-benchmarks"))
        .allSatisfy(module ->
            assertThat(Path.of("..", module, "pom.xml")).content().contains("<ci.groups>!full<"));

    assertThat(modulesInLanes("quick")).doesNotContain(leftOut.replace("!", "").split(",", -1));

    run(1, "--ci", "--no-lint");
    assertThat(mavenCalls("ci")).allMatch(call -> call.contains("-Dpaddock.tier=ci"));
    assertThat(modulesInLanes("ci")).doesNotContain("tools/paddock-benchmarks");
  }

  @ParameterizedTest
  @CsvSource({"quick, 0, --no-lint, 13", "ci, 1, --ci, 1"})
  void lanes_testEachModuleOnce_includingANewOne(
      String tier, int exitCode, String option, int leftOut) throws Exception {
    String pom =
        Files.readString(home.resolve("pom.xml"))
            .replace("</modules>", "<module>paddock-new</module>\n</modules>");
    write("pom.xml", pom);

    run(exitCode, option);

    assertThat(modulesInLanes(tier))
        .contains("paddock-new")
        .doesNotHaveDuplicates()
        .allMatch(module -> pom.contains("<module>" + module + "<"))
        .hasSize((int) pom.lines().filter(line -> line.contains("<module>")).count() - leftOut);
  }

  /** Lists the modules that a lane both selects and marks for testing. */
  private List<String> modulesInLanes(String tier) throws IOException {
    return Pattern.compile("-pl (\\S+) -am -Dpaddock.selectedOnly=(\\S+)")
        .matcher(String.join("\n", mavenCalls(tier)))
        .results()
        .flatMap(lane ->
            Stream.of(lane.group(1).split(",", -1))
                .filter(module -> Files.exists(home.resolve(module + "/target/" + lane.group(2)))))
        .toList();
  }

  @Test
  void lanes_leaveSharedFilesToTheFirstBuild_andStillKnowTheCommit() throws Exception {
    run(0);

    List<String> calls = mavenCalls("quick");
    assertThat(calls.get(0)).doesNotContain("antrun.skip", "main.skip");
    assertThat(calls.subList(1, calls.size()))
        .isNotEmpty()
        .allSatisfy(lane ->
            assertThat(lane)
                .contains("-Dmaven.antrun.skip", "-Dmaven.main.skip", ".commit=0123abc "));
  }

  @Test
  void failedLane_failsTheRun_afterTheOtherLanesHaveRun() throws Exception {
    program("mvn", "#!/bin/bash\necho \"mvn $*\"\n[[ $* != *=selected-1* ]]");

    assertThat(run(1, "--ci", "--no-lint")).contains("in the step \"Faults,");
    assertThat(modulesInLanes("ci")).contains("paddock-core", "paddock-cli");
  }

  @ParameterizedTest
  @CsvSource({"lint, 0", "ci, 1", "full, 1"})
  void lint_isSkippedByTheQuickTier_andRunsOnceInSlowerTiers(String tier, int exitCode)
      throws Exception {
    Path core = write("paddock-core/target/classes/A.class", "");
    Path late = write("tools/paddock-benchmarks/target/test-classes/A.class", "");
    run(0);
    assertThat(skipped()).contains("lint, null checks and the format check: left to");
    assertThat(mavenCalls("quick")).isNotEmpty().allMatch(call -> call.contains("-Dchecks=off"));
    assertThat(List.of(core, late)).allMatch(Files::exists);

    run(exitCode, "--" + tier);
    assertThat(mavenCalls(tier))
        .filteredOn(call -> call.endsWith(" verify") && !call.contains("-Dchecks=off"))
        .singleElement()
        .asString()
        .contains("-pl !tests/paddock-kotlin ")
        .doesNotContain("enforcer.skip");
    assertThat(List.of(core, late)).noneMatch(Files::exists);
  }

  @ParameterizedTest
  @CsvSource({
    "lint, 2, -DskipITs",
    "tests, 1, -DexcludedGroups=soak -Dpaddock.clientVersions",
    "lettuce, 2, -Dlettuce.version"
  })
  void onlyOption_runsOneStepOfTheFullTier(String step, int calls, String option) throws Exception {
    run(0, "--full", "--only", step);
    assertThat(mavenCalls("full")).hasSize(calls).last().asString().contains(option);
  }

  @Test
  void soakStep_runsOnlyTheSoak_andFailsIfThatRanNoTest() throws Exception {
    assertThat(run(1, "--full", "--only", "soak")).contains("No test matches SoakIT");
    assertThat(mavenCalls("full"))
        .singleElement()
        .asString()
        .contains("-pl tools/paddock-soak -am", "-Dit.test=SoakIT ");
  }

  @Test
  void onlyOption_whoseStepRunsNothing_fails() throws Exception {
    assertThat(run(1, "--full", "--only", "boot", "--module", "core")).contains("boot did not run");
  }

  @Test
  void failedFormatCheck_stopsTheRunBeforeAnythingIsCompiled() throws Exception {
    maven(1, "");
    assertThat(run(1, "--ci")).contains("in the step \"Format\"");
    assertThat(mavenCalls("ci"))
        .singleElement()
        .asString()
        .endsWith(" validate")
        .doesNotContain("spotless");
  }

  @Test
  void noLintOption_skipsChecksAndKeepsTheCompiledClasses() throws Exception {
    Path linted = write("paddock-core/target/classes/A.class", "");
    run(0, "--ci", "--module", "core", "--no-lint");
    assertThat(mavenCalls("ci")).singleElement().asString().contains("-Dchecks=off");
    assertThat(linted).exists();
  }

  @Test
  void moduleOption_inAQuickRun_keepsLintOnAndDeletesUnlintedClasses() throws Exception {
    Path unchecked = write("paddock-core/target/classes/A.class", "");
    run(0, "--module", "core");
    assertThat(mavenCalls("quick").get(1)).doesNotContain("-Dchecks", "enforcer.skip");
    assertThat(unchecked).doesNotExist();
  }

  @Test
  void moduleOptionCore_alsoSelectsThePaddockEngineTestsModule() throws Exception {
    run(0, "--module", "core");
    assertThat(mavenCalls("quick"))
        .last()
        .asString()
        .contains("-pl paddock-core,tests/paddock-engine-tests -am");
    assertThat(home.resolve("paddock-core/target/selected")).exists();
    assertThat(home.resolve("tests/paddock-engine-tests/target/selected")).exists();
  }

  @Test
  void exceptOption_testsAllOtherModules_includingANewOne() throws Exception {
    String pom = Files.readString(home.resolve("pom.xml"));
    write("pom.xml", pom.replace("</modules>", "<module>paddock-new</module>\n</modules>"));

    run(0, "--ci", "--no-lint", "--except", "core", "--except=spring-boot-compat", "--except=demo");

    for (String module : List.of("paddock-new", "paddock-redis", "paddock-spring-boot-adopt")) {
      assertThat(home.resolve(module + "/target/selected")).exists();
    }
    for (String module :
        List.of("tests/paddock-engine-tests", "paddock-spring-boot", "tools/paddock-benchmarks")) {
      assertThat(home.resolve(module + "/target/selected")).doesNotExist();
    }
  }

  private List<String> mavenCalls(String tier) throws IOException {
    return Files.readAllLines(home.resolve("target/test-" + tier + ".log")).stream()
        .filter(line -> line.startsWith("mvn "))
        .toList();
  }

  @Test
  void failedTest_isListedWithItsRerunCommand_andLaterStepsStillRun() throws Exception {
    maven(
        0,
        """
        <testcase name="a" classname="p.BadIT$Inner">
        <failure message="expected: 2&#10;but was: 1"/>
        </testcase>
        """);

    assertThat(run(1))
        .contains("BadIT$Inner#a", "./paddock test BadIT --module core", "0 passed, 1 failed");
    assertThat(home.resolve("target/test-quick-failed.log"))
        .hasContent("./paddock test BadIT --module core\n# BadIT$Inner: expected: 2 but was: 1");
    assertThat(run(1, "--ci", "--no-lint")).contains("== The lab's JavaScript");
  }

  @ParameterizedTest
  @CsvSource({"0", "1"})
  void failedBuild_withoutAFailedTest_endsWithItsError(int mavenExitCode) throws Exception {
    write("output", "[ERROR] The forked VM terminated\n" + "[INFO] more\n".repeat(20));
    maven(mavenExitCode, "");

    assertThat(run(1))
        .containsSubsequence(
            "== Summary",
            "[ERROR] The forked VM terminated",
            "FAILED",
            "in the step \"Unit tests and embedded servers\"");
  }

  @Test
  void failedNonMavenStep_summaryShowsItsLastOutputLines() throws Exception {
    write("paddock-demo/web/package-lock.json", "");
    program("npm", "#!/bin/sh\necho \"npm $1: no registry\" >&2\nexit 1");

    assertThat(run(1, "--ci"))
        .containsSubsequence(
            "== Summary", "npm ci: no registry", "FAILED", "in the step \"The lab's JavaScript\"")
        .doesNotContain("npm test");
    assertThat(home.resolve("target/test-ci.log")).content().contains("npm ci: no registry");
  }

  @Test
  void npmPackages_upToDate_areNotReinstalled() throws Exception {
    Files.setLastModifiedTime(
        write("paddock-demo/web/package-lock.json", ""), FileTime.fromMillis(0));
    write("paddock-demo/web/node_modules/.package-lock.json", "");
    program("npm", "#!/bin/sh\necho \"npm $1\"\nexit 1");

    assertThat(run(1, "--ci")).contains("npm test").doesNotContain("npm ci");
  }
}
