/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs saved and generated scenarios with and without Paddock, and checks both runs. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class SchedulesIT {
  @Tag("ci")
  @ParameterizedTest(name = "{0}")
  @MethodSource("common")
  void commonInterleaving_isNoWorseThanPlainSpring(Path file) throws IOException {
    new Comparison(file).verify();
  }

  @Tag("ci")
  @ParameterizedTest(name = "{0}")
  @MethodSource("refreshing")
  void interleavingWithEarlyRefresh_isNoWorseThanPlainSpring(Path file) throws IOException {
    Comparison comparison = new Comparison(file);
    comparison.verify();
    assertThat(comparison.refreshed()).as("a call refreshed a value").isTrue();
  }

  @Tag("ci")
  @ParameterizedTest(name = "{0}")
  @MethodSource("hanging")
  void interleavingWithAHungLoad_boundsEveryWait(Path file) throws IOException {
    Comparison comparison = new Comparison(file);
    comparison.verify();
    assertThat(comparison.waitedForAHungLoad()).as("a call waited for a hung load").isTrue();
  }

  @Tag("ci")
  @ParameterizedTest(name = "{0}")
  @MethodSource("readingBack")
  void interleavingWithExternalDeletes_letsTransactionsReadTheirOwnChanges(Path file)
      throws IOException {
    Comparison comparison = new Comparison(file);
    comparison.verify();
    assertThat(comparison.missesInTransactions()).as("misses in transactions").isPositive();
  }

  @Tag("ci")
  @ParameterizedTest(name = "{0}")
  @MethodSource("committing")
  void interleavingWithTwoTransactions_letsNeitherWaitForTheOther(Path file) throws IOException {
    Comparison comparison = new Comparison(file);
    comparison.verify();
    assertThat(comparison.meetingsOfCommits()).as("misses of a key before its commit").isPositive();
  }

  @Tag("full")
  @ParameterizedTest(name = "{0}")
  @MethodSource("moreRefreshing")
  void moreInterleavingsWithEarlyRefresh_areNoWorseThanPlainSpring(Path file) throws IOException {
    interleavingWithEarlyRefresh_isNoWorseThanPlainSpring(file);
  }

  @Tag("full")
  @ParameterizedTest(name = "{0}")
  @MethodSource("moreReadingBack")
  void moreInterleavingsWithExternalDeletes_letTransactionsReadTheirOwnChanges(Path file)
      throws IOException {
    interleavingWithExternalDeletes_letsTransactionsReadTheirOwnChanges(file);
  }

  @Tag("full")
  @ParameterizedTest(name = "{0}")
  @MethodSource("saved")
  void interleaving_savedInAFile_isNoWorseThanPlainSpring(Path file) throws IOException {
    new Comparison(file).verify();
  }

  @Tag("full")
  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void interleaving_drawnAtRandom_isNoWorseThanPlainSpring(long seed) throws IOException {
    verify(seed + ".txt", Scenario.draw(seed, setupOf(seed), false, true));
  }

  @Tag("full")
  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void interleaving_drawnAtRandomWithEarlyRefresh_isNoWorseThanPlainSpring(long seed)
      throws IOException {
    verify(seed + "-refresh.txt", Scenario.draw(seed, setupOf(seed), true, false));
  }

  /** Runs a scenario, and keeps its file for replay if it fails. */
  private static void verify(String name, Scenario scenario) throws IOException {
    Path file = Files.createDirectories(Path.of("target/schedules")).resolve(name);
    new Comparison(Files.writeString(file, scenario.toString())).verify();
    Files.delete(file);
  }

  private static Setup setupOf(long seed) {
    String only = System.getProperty("paddock.schedule.setup");
    return only != null ? Setup.parse(only) : Setup.draw(new SplittableRandom(~seed));
  }

  static LongStream seeds() {
    Long only = Long.getLong("paddock.schedule.seed");
    long first = Long.getLong("paddock.schedule.first", 1_000);
    return only != null
        ? LongStream.of(only)
        : LongStream.range(first, first + Long.getLong("paddock.schedule.count", 30));
  }

  static List<Path> common() throws IOException {
    return files("ci");
  }

  static List<Path> refreshing() throws IOException {
    return files("refresh").subList(0, 1);
  }

  static Stream<Path> moreRefreshing() throws IOException {
    return files("refresh").stream().skip(1);
  }

  static List<Path> hanging() throws IOException {
    return files("hung");
  }

  static List<Path> readingBack() throws IOException {
    return files("read-back").subList(0, 1);
  }

  static Stream<Path> moreReadingBack() throws IOException {
    return files("read-back").stream().skip(1);
  }

  static List<Path> committing() throws IOException {
    return files("commits");
  }

  static List<Path> saved() throws IOException {
    String only = System.getProperty("paddock.schedule.file");
    return only != null ? List.of(Path.of(only)) : files("full");
  }

  private static List<Path> files(String folder) throws IOException {
    try (Stream<Path> files = Files.list(Path.of("src/test/schedules", folder))) {
      return files.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
    }
  }
}
