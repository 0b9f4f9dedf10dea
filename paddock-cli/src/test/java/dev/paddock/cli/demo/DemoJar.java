/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.process.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs the demo from the packaged jar, with few processes and callers. */
final class DemoJar {
  /** The timeout of a run, long enough for a slow machine. */
  static final Duration LIMIT = Duration.ofMinutes(3);

  private static final List<String> JAVA =
      List.of(
          Path.of(System.getProperty("java.home"), "bin", "java").toString(),
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-jar",
          Path.of(System.getProperty("basedir", "."), "target", "paddock.jar").toString());

  /** The variable that passes JVM options. Unlike command-line options, the workers inherit it. */
  private static final String JVM_OPTIONS = "JAVA_TOOL_OPTIONS";

  private static final Map<String, String> SHARED_CLASSES = archiveClasses();

  private final Path folder;
  private final List<String> times;
  private final Map<String, String> environment = new HashMap<>(SHARED_CLASSES);

  record Run(int exitCode, String out, String err) {
    JsonReport json() {
      return Json.read(out, JsonReport.class);
    }
  }

  /**
   * Creates a runner.
   *
   * @param folder the folder for the output files
   * @param times the default options for the load time and the lease
   */
  DemoJar(Path folder, List<String> times) {
    this.folder = folder;
    this.times = times;
  }

  DemoJar with(String variable, String value) {
    environment.put(variable, value);
    return this;
  }

  /** Returns a process builder for one of the jar's subcommands. */
  private static ProcessBuilder command(String name) {
    List<String> words = new ArrayList<>(JAVA);
    words.add(name);
    return new ProcessBuilder(words);
  }

  /**
   * Creates a class data sharing archive and returns the environment variables that enable it. This
   * speeds up the tests, because a short demo run spends most of its time loading classes.
   */
  private static Map<String, String> archiveClasses() {
    ProcessBuilder builder =
        command("rehearse").redirectErrorStream(true).redirectOutput(Redirect.DISCARD);
    builder.environment().put(JVM_OPTIONS, "-XX:ArchiveClassesAtExit=target/demo.jsa");
    try {
      Process ended =
          builder.start().onExit().orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS).join();
      return ended.exitValue() == 0
          ? Map.of(JVM_OPTIONS, "-XX:SharedArchiveFile=target/demo.jsa -Xlog:disable")
          : Map.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a run's standard error so far, without the "Picked up JAVA_TOOL_OPTIONS" lines. */
  static String errors(Path folder) throws IOException {
    return Files.readString(folder.resolve("err"), UTF_8)
        .replaceAll("Picked up " + JVM_OPTIONS + ".*\\R", "");
  }

  Process start(String... options) throws IOException {
    ProcessBuilder builder = command("demo");
    List<String> command = builder.command();
    command.addAll(List.of("--processes=2", "--callers=5"));
    if (List.of(options).stream().noneMatch(option -> option.startsWith("--load-time"))) {
      command.addAll(times);
    }
    command.addAll(List.of(options));
    builder.environment().putAll(environment);
    return builder
        .redirectOutput(folder.resolve("out").toFile())
        .redirectError(folder.resolve("err").toFile())
        .start();
  }

  Run run(String... options) throws IOException, InterruptedException {
    Process process = start(options);
    try {
      boolean ended = process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
      String err = errors(folder);
      assertThat(ended).describedAs(err).isTrue();
      return new Run(process.exitValue(), Files.readString(folder.resolve("out"), UTF_8), err);
    } finally {
      process.destroyForcibly();
    }
  }
}
