/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.lock.job.JobRecord;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.EngineLog;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests a cron job's record on real servers. */
final class JobRecordIT {
  private static final String KEY = StoredForm.JOB_KEYS + "shop:größe@job.write";

  /** The groups "common" and "leases" of docs/operations/redis.md, as 9ff05c579 has them. */
  private static final String USER =
      "ACL SETUSER shop on >pw resetchannels ~pdk:probe:{*} +eval +evalsha +time +info +ping +del"
          + " +pttl +pexpire +publish +subscribe +unsubscribe ~pdk:lease:{*} ~pdk:lease:{*}:*"
          + " &pdk:lease:{*}:* +get +set +incr +hmget +hset";

  @EnableScheduling
  static class Report {
    @Scheduled(cron = "0 0 0 29 2 *")
    @Leased("größe")
    public String write() {
      return "ran";
    }
  }

  private static ApplicationContextRunner withJob(ApplicationContextRunner runner, String client) {
    return runner
        .withPropertyValues(
            "spring.data.redis.client-type=" + client,
            "paddock.leases.name-prefix=shop:",
            "paddock.command-timeout=30s")
        .withBean("job", Report.class);
  }

  private static void assertRunIsRecorded(Report job, RedisConsole redis) {
    job.write();

    Instance.eventually(() ->
        JobRecord.parse(Objects.toString(redis.text("GET", KEY)))
            .filter(record -> record.lastSuccess() != null)
            .isPresent());
    assertThat((Long) redis.command("TTL", KEY)).isGreaterThan(34 * 86_400L);
  }

  @Tag("ci")
  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void run_withTheDocumentedAcl_isRecorded(String client) {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      redis.console().command((Object[]) USER.split(" ", -1));
      withJob(Contexts.runner(redis.port()), client)
          .withPropertyValues("spring.data.redis.username=shop", "spring.data.redis.password=pw")
          .run(context -> assertRunIsRecorded(context.getBean(Report.class), redis.console()));
    }
  }

  @Tag("full")
  @Test
  void recordThatCannotBeWritten_warnsOnce_andTheJobRuns() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        EngineLog log = new EngineLog()) {
      redis.console().command("HSET", KEY, "wrong", "type");
      withJob(Contexts.runner(redis.port()), "lettuce")
          .run(context -> {
            assertThat(context.getBean(Report.class).write()).isEqualTo("ran");
            assertThat(log.awaitLine("its record cannot")).contains("WRONGTYPE");
          });
      assertThat(log.lines()).filteredOn(line -> line.contains("its record cannot")).hasSize(1);
    }
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void run_onACluster_isRecorded(String client) {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      withJob(Contexts.runner(), client)
          .withPropertyValues(
              "spring.data.redis.cluster.nodes=127.0.0.1:" + cluster.nodes().getFirst().port())
          .run(context ->
              assertRunIsRecorded(
                  context.getBean(Report.class), cluster.masterOf(KEY.getBytes(UTF_8)).console()));
    }
  }
}
