/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.doctor.DoctorCommand;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Ran;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Runs {@code lease jobs} against records on real servers. */
@Tag("ci")
final class LeaseJobsIT {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();
  private static final String AT = "--redis=" + REDIS.uri();

  private static final String ABANDONED =
      """
      outcome=abandoned
      problem=abandoned
      holder=vm:4311
      tick=2020-01-09T03:00:00Z
      start=2020-01-09T03:00:00.012Z
      alive=2020-01-09T03:04:30Z
      lastSuccess=2020-01-08T03:07:09Z
      """;

  @BeforeEach
  void flush() {
    REDIS.console().command("FLUSHALL");
  }

  @AfterAll
  static void stop() {
    REDIS.close();
  }

  private static void store(RedisConsole redis, String lock, String fields) {
    redis.command(
        "SET",
        StoredForm.JOB_KEYS + lock + "@reports.write",
        "lock=%s\njob=reports.write\nschedule=0 0 3 * * * Z\nnext=2999-01-10T03:00:00Z\n%s"
            .formatted(lock, fields),
        "PX",
        Duration.ofDays(36).toMillis());
  }

  private static Ran jobs(String... args) {
    return Ran.run(
        new LeaseCommand(),
        Stream.concat(Stream.of("jobs"), Stream.of(args)).toArray(String[]::new));
  }

  @Test
  void exitCode_distinguishesNoJobs_healthyJobs_andAProblem() {
    assertThat(jobs(AT).exitCode()).isEqualTo(ExitCodes.NEGATIVE_RESULT);
    assertThat(jobs(AT).all()).isEqualToIgnoringNewLines("no jobs");
    assertThat(jobs(AT, "--json").all()).isEqualToIgnoringNewLines("[]");

    store(REDIS.console(), "fresh", "outcome=new");
    assertThat(jobs(AT).exitCode()).isZero();

    store(REDIS.console(), "nightly", ABANDONED);
    assertThat(jobs(AT).exitCode()).isEqualTo(ExitCodes.FAULT);
    assertThat(jobs(AT, "--json").exitCode()).isEqualTo(ExitCodes.FAULT);
  }

  @Test
  void records_areShownInOrder_asTextAndAsJson() {
    store(REDIS.console(), "nightly", ABANDONED);
    store(REDIS.console(), "fresh", "outcome=new");

    assertThat(jobs(AT).all().replaceAll("\\d+ d( \\d+ h)?", "DAYS"))
        .isEqualToNormalizingNewlines(
            """
            fresh (reports.write): no problem reported
              schedule      0 0 3 * * * Z
              last run      none yet
              next tick     2999-01-10T03:00:00Z, in DAYS
            nightly (reports.write): a run was abandoned
              schedule      0 0 3 * * * Z
              last run      abandoned
                holder      vm:4311
                tick        2020-01-09T03:00:00Z, DAYS ago
                started     2020-01-09T03:00:00Z, DAYS ago
                last seen   2020-01-09T03:04:30Z, DAYS ago
              last success  2020-01-08T03:07:09Z, DAYS ago
              next tick     2999-01-10T03:00:00Z, in DAYS
            """);
    assertThat(Json.read(jobs(AT, "--json").out(), JsonNode.class).get(1))
        .isEqualTo(
            Json.read(
                """
                {"job": "reports.write", "lock": "nightly", "schedule": "0 0 3 * * * Z",
                 "problem": "abandoned", "outcome": "abandoned", "catchUp": false,
                 "holder": "vm:4311", "tick": "2020-01-09T03:00:00Z",
                 "start": "2020-01-09T03:00:00.012Z", "alive": "2020-01-09T03:04:30Z", "end": null,
                 "lastSuccess": "2020-01-08T03:07:09Z", "next": "2999-01-10T03:00:00Z"}
                """,
                JsonNode.class));
  }

  @Test
  void controlCharacters_inRecordsAndKeys_areEscaped() {
    store(REDIS.console(), "a\u001b[2J", "outcome=failed\nholder=@|red b|@\u009b%s");
    REDIS.console().command("SET", StoredForm.JOB_KEYS + "c\u001b[2J\nd", "text");

    assertThat(jobs(AT).all())
        .contains("a\\u001b[2J (", "@|red b|@\\u009b%s", "c\\u001b[2J\\u000ad");
    assertThat(jobs(AT).all() + jobs(AT, "--json").all()).doesNotContain("\u001b", "\u009b");
  }

  @Test
  void damagedRecords_hideNoOtherJob() {
    store(REDIS.console(), "bad-time", "outcome=failed\nend=yesterday");
    REDIS.console().command("HSET", StoredForm.JOB_KEYS + "hash", "field", "value");
    store(REDIS.console(), "remote", "outcome=succeeded\nend=+999999999-01-01T00:00:00Z");

    Ran ran = jobs(AT);

    assertThat(ran.out()).startsWith("remote (reports.write): no problem reported");
    assertThat(ran.err().lines()).hasSize(2).allMatch(line -> line.endsWith("not a job's record"));
    assertThat(ran.exitCode()).isZero();
  }

  @Test
  void record_isNoLockToList_andNoFindingOfTheDoctor() {
    store(REDIS.console(), "nightly", ABANDONED);

    assertThat(Ran.run(new LeaseCommand(), "list", AT).all())
        .isEqualToIgnoringNewLines("no leases");
    assertThat(Ran.run(new DoctorCommand(), AT, "--read-only").out())
        .containsPattern("(?i)ok +keys .*1 other")
        .doesNotContain(StoredForm.JOB_KEYS);
  }

  @Tag("full")
  @Test
  void records_onACluster_areFoundFromEveryMaster() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      store(cluster.console(), "nightly", ABANDONED);

      assertThat(cluster.masters())
          .hasSizeGreaterThan(1)
          .allSatisfy(
              node -> assertThat(jobs("--redis=" + node.uri()).out()).startsWith("nightly ("));
      assertThat(jobs("--redis=" + cluster.uri()).out()).containsOnlyOnce("nightly (");
    }
  }
}
