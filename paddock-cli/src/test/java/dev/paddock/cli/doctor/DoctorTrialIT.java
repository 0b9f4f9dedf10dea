/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.cli.tool.Ran;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import dev.paddock.testkit.internal.PrimaryWithReplicas;
import dev.paddock.testkit.internal.ServerRelease;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the trial operations of {@code doctor} and its report of missing ACL permissions. */
final class DoctorTrialIT {
  @AutoClose
  private static final RedisServerProcess SERVER =
      RedisServerProcess.start("--appendonly", "yes", "--maxmemory", "100mb");

  private static Ran doctor(String uri, String... options) {
    return Ran.run(
        new DoctorCommand(),
        Stream.concat(
                Stream.of(
                    "--redis=" + uri,
                    "--prefix=shop:",
                    "--pings=1",
                    "--command-timeout=1h",
                    "--timeout=1m"),
                Stream.of(options))
            .toArray(String[]::new));
  }

  /** Creates a Redis user from an edited copy of the doctor's ACL rule, and returns its URI. */
  private static String user(
      RedisServerProcess server, String features, UnaryOperator<String> edit) {
    String acl = doctor(server.uri(), "--print-acl", "--for=" + features).out().strip();
    server.console().command("ACL", "DELUSER", "paddock");
    server.console().command((Object[]) edit.apply(acl + " >s3cret").split(" ", -1));
    return server.uri().replace("//", "//paddock:s3cret@");
  }

  @Test
  void userWithThePrintedAcl_passesEveryCheck_andNoKeysRemain() {
    SERVER.console().command("FLUSHALL");
    Ran ran = doctor(user(SERVER, "tools", acl -> acl));

    assertThat(ran.out())
        .containsSubsequence(
            "OK       fill",
            "OK       invalidation",
            "OK       notification",
            "OK       tags",
            "OK       lease",
            "All is well.");
    await()
        .untilAsserted(() -> assertThat((List<?>) SERVER.console().command("KEYS", "*")).isEmpty());
  }

  @Test
  void doctorForSpringWithNearCache_userLacksClientTracking_warnsThatNoNearCacheIsUsed() {
    String features = "spring,near-cache";
    String restricted =
        user(
            SERVER,
            features + ",leases,tools",
            acl -> acl.replaceAll(" (~pdk:near:\\*|\\+client\\|tracking)", ""));
    assertThat(doctor(restricted).out()).contains("All is well.");
    assertThat(doctor(restricted, "--for=" + features).out())
        .contains(
            "lacks ~pdk:near:*",
            "near caches cannot use client tracking: NOPERM",
            "near-tracking=false",
            "lose updates")
        .doesNotContain("FAULT");

    assertThat(doctor(user(SERVER, features + ",tools", acl -> acl), "--for=" + features).out())
        .contains("OK       tracking", "All is well.");
  }

  @Test
  @Tag("ci")
  void lockCheck_keepsExistingFencingTokenCounters() {
    SERVER.console().command("FLUSHALL");
    Set<String> counters =
        IntStream.range(0, 50_000)
            .mapToObj(
                i -> new String(StoredForm.leaseKey("job" + i), UTF_8).replaceFirst("}.*", "}"))
            .collect(Collectors.toSet());
    assertThat(counters).hasSize(1024);
    counters.forEach(counter -> SERVER.console().command("SET", counter, "1"));

    assertThat(doctor(SERVER.uri(), "--for=leases").out()).contains("OK       lease");
    assertThat(SERVER.console().command("DBSIZE")).isEqualTo(1024L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "+eval +evalsha",
        "~pdk:{*}:shop:*",
        "+setrange +incr",
        "&pdk:changes:shop:* ~pdk:tag:shop:*"
      })
  @Tag("ci")
  void userLackingAclRules_doctorListsThemAsAFaultAndExitsWithTwo(String rules) {
    List<String> missing = List.of(rules.split(" ", -1));
    Ran ran =
        doctor(
            user(
                SERVER,
                "tools",
                acl ->
                    Stream.of(acl.split(" ", -1))
                        .filter(rule -> !missing.contains(rule))
                        .collect(Collectors.joining(" "))));

    assertThat(ran.out().lines()).contains("  FAULT    permissions   the user lacks " + rules);
    assertThat(ran.all()).doesNotContain("s3cret");
    assertThat(ran.exitCode()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"cache,1", "near-cache,2"})
  @Tag("ci")
  void subscribeDenied_isAFaultOnlyForFeaturesThatWouldServeStaleValues(
      String feature, int exitCode) {
    Ran ran = doctor(user(SERVER, "tools", acl -> acl + " -subscribe"), "--for=" + feature);

    assertThat(ran.out()).contains("needs +subscribe");
    assertThat(ran.exitCode()).isEqualTo(exitCode);
  }

  @Test
  void readOnly_sendsNoWriteAndStillFindsThatScriptsAreDenied() {
    SERVER.console().command("CONFIG", "RESETSTAT");

    assertThat(doctor(SERVER.uri(), "--read-only").out()).contains("Writes were not tried");
    assertThat(SERVER.console().text("INFO", "commandstats"))
        .doesNotContainPattern("cmdstat_(h?set|del|incr|pexpire|publish)");
    assertThat(doctor(user(SERVER, "tools", acl -> acl + " -eval"), "--read-only").out())
        .contains("the user lacks +eval");
  }

  @Test
  @Tag("ci")
  void unreachableServer_forSpring_warnsThatSpringCacheCallsFail() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      server.kill();
      Ran ran = doctor(server.uri(), "--for=spring", "--json");

      assertThat(ran.out()).contains("adopted Spring caches fail", "CacheErrorHandler");
      assertThat(ran.exitCode()).isEqualTo(2);
    }
  }

  @Test
  @Tag("ci")
  void redisOutOfMemory_failsTheCacheWriteAndLockChecks() {
    try (RedisServerProcess full = RedisServerProcess.start("--maxmemory", "1")) {
      assertThat(doctor(full.uri()).out()).contains("FAULT    fill", "FAULT    lease");
    }
  }

  @Test
  @Tag("ci")
  void unreachableReplica_isAWarning() {
    try (PrimaryWithReplicas servers = PrimaryWithReplicas.start(1)) {
      // Make the replica refuse new clients while it keeps replicating.
      servers.replicas().get(0).console().command("CONFIG", "SET", "maxclients", "1");
      Ran ran = doctor(servers.primary().uri(), "--for=cache");

      assertThat(ran.out()).contains("warning  connection", "OK       fill");
      assertThat(ran.exitCode()).isEqualTo(1);
    }
  }

  @Test
  @Tag("ci")
  void aclRuleMissingOnOneClusterNode_isReportedByDoctor() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      List<String> uris =
          cluster.nodes().stream().map(node -> user(node, "tags,leases", acl -> acl)).toList();
      assertThat(doctor(uris.get(0)).out())
          .contains("OK       notification", "OK       lease")
          .doesNotContain("FAULT");

      cluster.nodes().get(5).console().command("ACL", "SETUSER", "paddock", "-strlen");
      assertThat(doctor(uris.get(0), "--read-only").out()).contains("the user lacks +strlen");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"REDIS_8_8", "VALKEY_9_1"})
  @Tag("full")
  void onEachServerRelease_doctorPassesWithThePrintedAclAndNamesRemovedRules(
      ServerRelease release) {
    try (RedisServerProcess server = release.start()) {
      assertThat(doctor(user(server, "tools", acl -> acl)).out())
          .contains("OK       lease")
          .doesNotContain("FAULT");
      assertThat(
              doctor(
                      user(
                          server,
                          "tools",
                          acl -> acl.replaceAll(" (~shop:\\*|&pdk:changes\\S*|\\+hset)", "")))
                  .out())
          .contains("lacks ~shop:* &pdk:changes:shop:* +hset");
    }
  }

  @Test
  @Tag("ci")
  void serverReportingVersion6AndTimeAsIntegers_isReportedAsHealthy() throws IOException {
    try (CloudRedisProxy endpoint = new CloudRedisProxy(SERVER.port())) {
      endpoint.reportTimeAsIntegers();
      endpoint.fakeRedisVersion("6.0");

      assertThat(doctor("127.0.0.1:" + endpoint.port()).out())
          .contains("Redis 6.0", "OK       clock", "OK       lease", "All is well.");
    }
  }
}
