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
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the {@code paddock} script with a placeholder jar and a fake {@code java} that prints its
 * arguments.
 */
final class LauncherTest {
  private static final String JAVA =
      """
      #!/bin/sh
      for each; do
        case $each in
          -XX:ArchiveClassesAtExit=*) echo classes > "${each#*=}"; exit "${ARCHIVING:-0}" ;;
          --version) exit "${TRIAL:-0}" ;;
        esac
      done
      if [ "$1" = -version ]; then
        echo 'openjdk version "25.0.3" 2026-04-21' >&2
      else
        echo "LC_ALL=$LC_ALL"
        printf '%s\\n' "$@"
      fi
      """;

  @TempDir private Path home = Path.of("");

  @BeforeEach
  void install() throws IOException {
    Files.copy(Path.of("..", "paddock"), home.resolve("paddock"));
    for (String module : List.of("tools/paddock-benchmarks", "tools/paddock-simulation")) {
      Files.createDirectories(home.resolve(module));
      Files.copy(Path.of("..", module, "help.txt"), home.resolve(module).resolve("help.txt"));
    }
    String passwords = "paddock-cli/src/dist/store-passwords.sh";
    Files.createDirectories(home.resolve(passwords).getParent());
    Files.copy(Path.of("..", passwords), home.resolve(passwords));
    Files.createDirectories(home.resolve("paddock-cli/target"));
    Files.createFile(home.resolve("paddock-cli/target/paddock.jar"));
    Files.createDirectories(home.resolve("jdk/bin"));
    program("java", JAVA);
    program("mvn", "#!/bin/sh\n: > paddock-cli/target/paddock.jar\n");
  }

  private void program(String name, String text) throws IOException {
    Path program = Files.writeString(home.resolve("jdk/bin").resolve(name), text);
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private String run(String locale, String... args) throws Exception {
    return run(Map.of("LC_ALL", locale), args);
  }

  private String run(Map<String, String> environment, String... args) throws Exception {
    return run(0, environment, args);
  }

  private String run(int code, Map<String, String> environment, String... args) throws Exception {
    List<String> command = new ArrayList<>(List.of("bash", home.resolve("paddock").toString()));
    command.addAll(List.of(args));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("JAVA_HOME", home.resolve("jdk").toString());
    builder.environment().merge("PATH", home.resolve("jdk/bin") + ":", (old, own) -> own + old);
    builder.environment().putAll(environment);
    Process process = builder.start();
    String said = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(said).isEqualTo(code);
    return said;
  }

  @Test
  void launcher_inTheCLocale_switchesToUtf8() throws Exception {
    assertThat(run("C", "lease", "show", "x")).contains("LC_ALL=C.UTF-8\n", "lease\nshow\nx\n");
    assertThat(run("C.UTF-8", "lease", "list")).contains("LC_ALL=C.UTF-8\n");
  }

  @Test
  void launcher_afterABuild_usesAClassDataSharingArchive() throws Exception {
    Path archive = home.resolve("paddock-cli/target/paddock.jsa");
    assertThat(run("C", "doctor")).as("built by hand").doesNotContain("SharedArchiveFile");
    Files.delete(home.resolve("paddock-cli/target/paddock.jar"));
    assertThat(run("C", "doctor")).contains("-XX:SharedArchiveFile=" + archive);
    assertThat(run("C", "doctor")).contains("-XX:SharedArchiveFile=" + archive);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ARCHIVING", "TRIAL"})
  void launcher_classDataSharingArchiveFails_startsWithoutTheArchive(String step) throws Exception {
    Files.delete(home.resolve("paddock-cli/target/paddock.jar"));
    assertThat(run(Map.of(step, "134"), "doctor"))
        .contains("doctor")
        .doesNotContain("SharedArchiveFile");
    try (Stream<Path> left = Files.list(home.resolve("paddock-cli/target"))) {
      assertThat(left)
          .extracting(file -> file.getFileName().toString())
          .containsOnly("paddock.jar");
    }
  }

  private void installProject() throws IOException {
    for (String file : List.of("pom.xml", "paddock-bom/pom.xml", "build/project.sh")) {
      Files.createDirectories(home.resolve(file).getParent());
      Files.copy(Path.of("..", file), home.resolve(file));
    }
    Files.writeString(home.resolve("build/archive.properties"), "archive.commit=$Format:%H$\n");
  }

  @Test
  void version_namesTheCommitOfTheCheckoutOrTheArchive() throws Exception {
    installProject();
    program("git", "#!/bin/sh\n[ -e \"${1#--git-dir=}\" ] && echo c0ffee\n");
    assertThat(run("C", "--version")).matches("Paddock \\d\\S+ \\(commit unknown\\)\n");

    Files.createDirectory(home.resolve(".git"));
    assertThat(run("C", "--version")).endsWith(" (commit c0ffee)\n");

    Files.writeString(home.resolve("build/archive.properties"), "archive.commit=decade\n");
    assertThat(run("C", "--version")).endsWith(" (commit decade)\n");
  }

  @Test
  void install_buildsTheSourceAndJavadocJars() throws Exception {
    installProject();
    program("mvn", "#!/bin/sh\necho \"$*\"\n");

    assertThat(run("C", "install")).contains("-Papi-docs install");
    assertThat(home.resolve("pom.xml")).content().contains("<id>api-docs</id>");
  }

  @Test
  void helpForACommand_printsItsUsageWithoutBuilding() throws Exception {
    assertThat(run("C", "help", "doctor")).contains("doctor\n--help\n");
    assertThat(run("C", "help", "benchmark")).contains("--plot");
    assertThat(run("C", "simulate", "--help")).contains("--mutations");
    assertThat(run("C", "test", "--help")).contains("Usage: ./paddock COMMAND");
  }

  @Test
  void help_withoutACommand_listsUserAndMaintainerCommandsSeparately() throws Exception {
    String[] parts = run("C", "help").split("Commands for working on Paddock itself:", -1);

    assertThat(parts).hasSize(2);
    for (String command : List.of("install", "demo", "lab", "doctor", "lease", "cache")) {
      assertThat(parts[0]).contains("\n  " + command + " ");
    }
    for (String command : List.of("test", "benchmark", "simulate", "explore", "soak")) {
      assertThat(parts[0]).doesNotContain("\n  " + command + " ");
      assertThat(parts[1]).contains("\n  " + command + " ");
    }
  }

  private void installExplore(String maven) throws IOException {
    Files.createDirectories(home.resolve("build"));
    Files.copy(Path.of("../build/explore.sh"), home.resolve("build/explore.sh"));
    program("mvn", "#!/bin/bash\n[[ $* != *package ]] || exit 0\n" + maven);
  }

  @Test
  void exploreCommand_withZeroMinutes_runsEachTestBatchOnceWithAFreshRandomSeed() throws Exception {
    installExplore("tr ,= '\\n\\n' <<<\"${!#}\" | sed 's/#.*//; s/^/Tests run: 1 -- in a./'");

    String said = run("C", "explore", "--minutes", "0");

    assertThat(said)
        .containsPattern("seed (\\d+)\n(?s:.*)--first\n\\1\n")
        .contains("in 12 batches");
    assertThat(run("C", "explore", "--minutes=0"))
        .doesNotContain(said.lines().findFirst().orElseThrow());
  }

  @Test
  void explore_failingTest_stopsAndPrintsTheCommandToReproduceIt() throws Exception {
    installExplore("echo '[ERROR] Tests run: 1'; echo stale answer; exit 1");

    assertThat(run(1, Map.of(), "explore", "--minutes=0"))
        .containsPattern("(?s)schedules, seed (\\d+).*Replay: mvn .*schedule.first=\\1 ")
        .contains("stale answer", "src/test/schedules/full")
        .doesNotContain("== stores");
  }

  @Test
  void exploreCommand_noTestsRan_fails() throws Exception {
    installExplore("echo BUILD SUCCESS");

    assertThat(run(1, Map.of(), "explore", "--minutes=0")).contains("ran no tests");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--minutes", "--minutes=-1", "--minutes=1.5", "--minutes=100000", "5"})
  void explore_badArgument_isRefused(String argument) throws Exception {
    installExplore("exit 1");

    assertThat(run(2, Map.of(), "explore", argument)).contains("Usage: ./paddock explore");
  }

  @Test
  void passwordInPlaceOfTheCommand_isNotEchoed() throws Exception {
    assertThat(run(2, Map.of(), "--redis=redis://:hunter2@h", "doctor"))
        .contains("the command comes first")
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @CsvSource({"JDK_JAVA_OPTIONS, doctor", "JAVA_TOOL_OPTIONS, demo", "_JAVA_OPTIONS, lease"})
  void storePasswords_reachJava_butNotInTheOptionsThatItPrints(String variable, String command)
      throws Exception {
    String note = "#!/bin/sh\necho \"Picked up " + variable + ": $" + variable + "\" >&2\n";
    String save =
        "printenv PADDOCK_KEY_STORE_PASSWORD PADDOCK_TRUST_STORE_PASSWORD > '%s'\n"
            .formatted(home.resolve("passwords"));
    program("java", note + save + JAVA);
    program("mvn", note + ": > paddock-cli/target/paddock.jar\n");
    Files.delete(home.resolve("paddock-cli/target/paddock.jar"));
    String options =
        "-Da='b c' -Djavax.net.ssl.keyStorePassword=\"hush it's #1=*\"\n"
            + "'-Djavax.net.ssl.trustStorePassword=hush\\2' -Dd";

    assertThat(run(Map.of(variable, options), command))
        .contains(variable + ": -Da='b c' -Dd")
        .doesNotContain("hush");
    assertThat(home.resolve("passwords")).hasContent("hush it's #1=*\nhush\\2");
  }

  @Test
  void launcher_javaNotFound_exitsWith70() throws Exception {
    assertThat(run(70, Map.of("JAVA_HOME", home.toString()), "doctor")).contains("no bin/java");
  }
}
