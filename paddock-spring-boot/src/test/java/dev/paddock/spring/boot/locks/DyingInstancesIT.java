/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.CommandStats;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.ChildJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Stops and kills real JVMs around the ticks of daily jobs, with the real intervals. */
@Tag("full")
@Timeout(900)
final class DyingInstancesIT {
  private static final Duration STARTUP = Duration.ofSeconds(75);
  private static final int JOBS = 3;

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final Instant stoppedTick = Instant.now().plus(STARTUP).truncatedTo(ChronoUnit.SECONDS);
  private final Instant killedTick = stoppedTick.plus(STARTUP);
  private final List<Process> processes = new ArrayList<>();
  @TempDir Path folder;

  @EnableScheduling
  static class Jobs {
    @Value("${first-run}")
    String firstRun = "";

    @Scheduled(cron = "${stopped}", zone = "UTC")
    @Leased("reported")
    public void reported() {
      System.out.println("ran reported");
    }

    @Scheduled(cron = "${stopped}", zone = "UTC")
    @Leased(value = "stopped", catchUpWithin = "6h")
    public void stopped() {
      System.out.println("ran stopped");
    }

    @Scheduled(cron = "${killed}", zone = "UTC")
    @Leased(value = "killed", catchUpWithin = "6h")
    public void killed() throws Exception {
      if (Path.of(firstRun).toFile().createNewFile()) {
        System.out.println("hanging in " + ProcessHandle.current().pid());
        Thread.sleep(Duration.ofHours(1));
      }
      System.out.println("ran killed");
    }

    public static void main(String[] args) {
      Contexts.runner(Integer.getInteger("port"))
          .withBean("jobs", Jobs.class)
          .run(context -> {
            context.registerShutdownHook();
            System.out.println("is ready");
            // This ends with the test's JVM at the latest.
            var _ = System.in.read();
          });
    }
  }

  @AfterEach
  void stop() {
    processes.forEach(Process::destroyForcibly);
    redis.close();
  }

  private static String cron(Instant tick) {
    return DateTimeFormatter.ofPattern("s m H '* * *'", Locale.ROOT)
        .format(tick.atZone(ZoneOffset.UTC));
  }

  private void start(int count) throws IOException {
    List<String> options =
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Dport=" + redis.port(),
            "-Dstopped=" + cron(stoppedTick),
            "-Dkilled=" + cron(killedTick),
            "-Dfirst-run=" + folder.resolve("first-run"));
    for (int i = 0; i < count; i++) {
      processes.add(
          ChildJvm.builder(options, Jobs.class.getName())
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve("log").toFile()))
              .start());
    }
    await().atMost(STARTUP).until(() -> lines("is ready").size() == processes.size());
  }

  private List<String> lines(String text) throws IOException {
    return Files.readAllLines(folder.resolve("log")).stream()
        .filter(line -> line.contains(text))
        .toList();
  }

  @Test
  void stopAcrossATickAndKillDuringARun_areReported_andCaughtUpOnce() throws Exception {
    start(3);
    await()
        .atMost(STARTUP)
        .until(() ->
            redis.console().command("KEYS", "*@jobs.*") instanceof List<?> keys
                && keys.size() == JOBS);
    for (Process process : processes) {
      process.destroy();
      process.waitFor();
    }
    assertThat(Instant.now()).as("all have stopped").isBefore(stoppedTick);
    await().atMost(STARTUP).until(() -> Instant.now().isAfter(stoppedTick));
    start(3);

    await().atMost(STARTUP.multipliedBy(2)).until(() -> !lines("hanging in").isEmpty());
    for (Process process : processes) {
      if (lines("hanging in").contains("hanging in " + process.pid())) {
        process.destroyForcibly().waitFor();
      }
    }
    Instant killed = Instant.now();
    start(1);
    await()
        .atMost(Duration.between(Instant.now(), killed.plusSeconds(210)))
        .until(() -> !lines("ran killed").isEmpty() && !lines("ran stopped").isEmpty());
    // Each check sends a script for each job. Await two more, in which a job could be repeated.
    long scripts =
        CommandStats.calls(redis, "evalsha")
            + 2 * JOBS * processes.stream().filter(Process::isAlive).count();
    await()
        .atMost(STARTUP.multipliedBy(2))
        .until(() -> CommandStats.calls(redis, "evalsha") >= scripts);

    assertThat(lines(""))
        .filteredOn(line -> line.startsWith("ran "))
        .containsExactlyInAnyOrder("ran stopped", "ran killed");
    assertThat(lines("The job jobs.killed with"))
        .singleElement()
        .asString()
        .contains("ERROR", "was abandoned");
    for (String job : List.of("stopped", "reported")) {
      assertThat(lines("The job jobs." + job + " with"))
          .singleElement()
          .asString()
          .contains("ERROR", "was missed", stoppedTick.toString());
    }
  }
}
