/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.doctor.Finding.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the doctor's verdicts on measurements that a test cannot provoke on a real server. */
final class ServerChecksTest {
  private static final long SECOND_NANOS = 1_000_000_000L;

  private static Finding only(Consumer<ServerChecks> look) {
    List<Finding> all = all(true, true, false, look);
    assertThat(all).hasSize(1);
    return all.get(0);
  }

  private static List<Finding> all(
      boolean caches, boolean leases, boolean redlock, Consumer<ServerChecks> look) {
    ServerChecks checks = new ServerChecks(caches, leases, redlock, Duration.ofSeconds(1));
    look.accept(checks);
    return checks.findings();
  }

  private static ServerInfo info(String... pairs) {
    Map<String, String> info = new HashMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      info.put(pairs[i], pairs[i + 1]);
    }
    return new ServerInfo("host:1", info, Map.of(), null, null, List.of(), null);
  }

  private static ServerInfo clock(
      String address, ClockReading first, @Nullable ClockReading later) {
    return new ServerInfo(address, Map.of(), Map.of(), first, later, List.of(), null);
  }

  private static ClockReading reading(long aheadMicros, long uncertainMicros) {
    return new ClockReading(aheadMicros, uncertainMicros, 0, 0);
  }

  @ParameterizedTest
  @CsvSource({"6.2.0,OK", "7.0.15,OK", "8.0.2,OK", "6.0.16,OK", "5.0.7,WARNING", "unknown,WARNING"})
  void redisVersion_belowSixOrUnknown_isAWarning(String version, Level level) {
    assertThat(only(checks -> checks.checkVersion(info("redis_version", version))).level())
        .isEqualTo(level);
  }

  @ParameterizedTest
  @CsvSource({
    "online,0,0,OK",
    "online,1,1000,OK",
    "online,2,0,WARNING",
    "online,0,2000000,WARNING",
    "online,10,0,FAULT",
    "wait_bgsave,0,0,FAULT"
  })
  void replica_slightlyLaggingIsAWarning_andTenSecondsBehindOrNotOnlineIsAFault(
      String state, long seconds, long behind, Level level) {
    ServerInfo primary =
        info(
            "master_repl_offset",
            "5000000",
            "slave0",
            "ip=10.0.0.2,port=6379,state="
                + state
                + ",offset="
                + (5_000_000 - behind)
                + ",lag="
                + seconds);
    Finding finding = only(checks -> checks.checkReplicas(primary));
    assertThat(finding.level()).isEqualTo(level);
    assertThat(finding.node()).isEqualTo("10.0.0.2:6379");
  }

  @ParameterizedTest
  @CsvSource({
    "0,100,OK",
    "90000,100,OK",
    "150000,100,WARNING",
    "150000,60000,OK",
    "900000,100,WARNING",
    "1500000,100,FAULT",
    "1500000,300000,WARNING"
  })
  void clockSkew_netOfMeasurementError_warnsAbove100MillisAndIsAFaultAboveOneSecond(
      long apart, long uncertain, Level level) {
    List<ServerInfo> nodes =
        List.of(
            clock("a:1", reading(0, uncertain), null),
            clock("b:1", reading(apart, uncertain), null));
    List<Finding> findings = all(true, true, false, checks -> checks.checkClocks(nodes));
    assertThat(findings.get(findings.size() - 1).node()).isEmpty();
    assertThat(findings.get(findings.size() - 1).level()).isEqualTo(level);
  }

  @Test
  void clockSkew_betweenRedlockServers_isOnlyAWarning() {
    List<ServerInfo> nodes =
        List.of(clock("a:1", reading(0, 10), null), clock("b:1", reading(60_000_000, 10), null));
    List<Finding> findings = all(false, true, true, checks -> checks.checkClocks(nodes));
    assertThat(findings).noneMatch(finding -> finding.level() == Level.FAULT);
    assertThat(findings).anyMatch(finding -> finding.level() == Level.WARNING);
  }

  @ParameterizedTest
  @CsvSource({
    "1000000,100,OK",
    "1009000,100,OK",
    "1011000,100,FAULT",
    "1011000,1000,OK",
    "991000,100,OK",
    "988000,100,FAULT"
  })
  void clockDrift_aboveOnePercent_isAFault(long micros, long uncertain, Level level) {
    // Advance the server's clock by the given microseconds during one second on this host.
    ServerInfo node =
        clock(
            "a:1",
            new ClockReading(0, uncertain, 0, 0),
            new ClockReading(0, uncertain, micros - 1_000_000, SECOND_NANOS));
    List<Finding> findings = all(true, true, false, checks -> checks.checkClocks(List.of(node)));
    boolean faulty = findings.stream().anyMatch(finding -> finding.level() == Level.FAULT);
    assertThat(faulty).isEqualTo(level == Level.FAULT);
  }

  @Test
  void pingP99_of10MillisIsOk_of60MillisIsAWarning_andOverASecondIsAFault() {
    List<Long> pings = new ArrayList<>();
    for (int i = 1; i <= 100; i++) {
      pings.add(i * 100_000L);
    }
    assertThat(latency(pings).text())
        .isEqualTo("PING min 0.10 ms, median 5.00 ms, p99 9.90 ms, samples: 100");
    assertThat(latency(pings).level()).isEqualTo(Level.OK);
    pings.set(98, 60_000_000L);
    pings.set(99, 60_000_000L);
    assertThat(latency(pings).level()).isEqualTo(Level.WARNING);
    pings.set(98, 1_100_000_000L);
    pings.set(99, 1_100_000_000L);
    assertThat(latency(pings).level()).isEqualTo(Level.FAULT);
  }

  private static Finding latency(List<Long> pings) {
    return only(checks ->
        checks.checkLatency(new ServerInfo("a:1", Map.of(), Map.of(), null, null, pings, null)));
  }

  @Test
  void failedSnapshotAndNearlyFullMemory_areReported() {
    assertThat(
            all(
                true,
                true,
                false,
                checks ->
                    checks.checkPersistence(
                        info("aof_enabled", "1", "rdb_last_bgsave_status", "err"))))
        .anyMatch(finding -> finding.level() == Level.FAULT && finding.text().contains("MISCONF"));
    Finding full =
        only(checks ->
            checks.checkMemory(
                info(
                    "maxmemory",
                    "1000000",
                    "used_memory",
                    "950000",
                    "maxmemory_policy",
                    "noeviction")));
    assertThat(full.level()).isEqualTo(Level.WARNING);
    assertThat(full.text()).contains("nearly full");
  }

  @Test
  void redlockServer_inAClusterOrWithReplicas_isReported() {
    assertThat(
            all(
                false,
                true,
                true,
                checks -> checks.checkRole(info("role", "master", "redis_mode", "cluster"), false)))
        .extracting(Finding::level)
        .containsExactly(Level.FAULT);
    assertThat(
            all(
                false,
                true,
                true,
                checks -> checks.checkRole(info("role", "master", "connected_slaves", "1"), false)))
        .extracting(Finding::level)
        .containsExactly(Level.WARNING);
  }

  @Test
  void clusterSlotsWithoutAMaster_areListedAsRangesWithTheFixCommand() {
    BitSet missing = new BitSet();
    missing.set(7);
    missing.set(100, 201);
    Finding finding = only(checks -> checks.checkSlots("host:1", missing, true, "16282", "3"));
    assertThat(finding.text()).startsWith("the slots 7, 100-200 have no master");
    assertThat(finding.advice()).contains("redis-cli --cluster fix host:1");
    assertThat(
            only(checks -> checks.checkSlots("host:1", new BitSet(), false, "10922", "2")).text())
        .contains("10922 of 16384");
  }

  @Test
  void snapshotConfigUnreadable_isReportedAsNotChecked() {
    Finding finding =
        all(true, false, false, checks -> checks.checkPersistence(info("aof_enabled", "0"))).get(0);
    assertThat(finding.level()).isEqualTo(Level.WARNING);
    assertThat(finding.text()).contains("snapshots not checked");
  }

  @Test
  void identicalFindings_onSeveralServers_areReportedOnce() {
    Map<String, List<Finding>> sections =
        DoctorCommand.groupByServer(
            List.of(
                Finding.warning("memory", "a:1", "not set", "set it"),
                Finding.ok("latency", "a:1", "PING 1 ms"),
                Finding.ok("role", "a:1", "primary"),
                Finding.warning("memory", "b:1", "not set", "set it"),
                Finding.ok("latency", "b:1", "PING 1 ms"),
                Finding.ok("role", "b:1", "replica"),
                Finding.ok("clock", "", "they agree")));
    assertThat(sections.keySet()).containsExactly("a:1, b:1", "a:1", "b:1", "");
    assertThat(sections.get("a:1, b:1")).extracting(Finding::check).containsExactly("memory");
    assertThat(sections.get("b:1")).extracting(Finding::check).containsExactly("latency", "role");
  }

  @Test
  void serverStillLoadingItsDataset_isAFault() {
    assertThat(
            all(
                true,
                true,
                false,
                checks -> checks.checkRole(info("role", "master", "loading", "1"), false)))
        .anyMatch(finding -> finding.level() == Level.FAULT);
  }

  @Test
  void outageAdvice_describesOnlyTheFeaturesInUse() {
    Consumer<ServerChecks> loading =
        checks -> checks.checkRole(info("role", "master", "loading", "1"), false);

    assertThat(all(true, false, false, loading).get(0).advice())
        .contains("adopted", "CacheErrorHandler")
        .doesNotContain("lock");
    assertThat(all(false, true, false, loading).get(0).advice())
        .contains("lock")
        .doesNotContain("cache");
  }

  @Test
  void allkeysLruAndNoAof_areReportedWithTheNoteThatOnlyLocksAreAtRisk() {
    ServerInfo server =
        info("maxmemory", "1000", "maxmemory_policy", "allkeys-lru", "aof_enabled", "0");
    List<Finding> findings =
        List.of(
            only(checks -> checks.checkMemory(server)),
            only(checks -> checks.checkPersistence(server)));

    assertThat(findings).extracting(Finding::level).containsExactly(Level.FAULT, Level.WARNING);
    assertThat(findings)
        .allSatisfy(finding ->
            assertThat(finding.advice()).contains("Only locks are at risk", "--for spring"));
  }

  @Test
  void tooManyCachedScripts_areAWarning() {
    ServerInfo node =
        new ServerInfo(
            "a:1", Map.of("number_of_cached_scripts", "501"), Map.of(), null, null, List.of(), 3L);
    assertThat(only(checks -> checks.checkScripts(node)).level()).isEqualTo(Level.WARNING);
  }

  @Test
  void serverMode_isReadFromRedisAndValkeyInfo() {
    assertThat(ServerInfo.mode(Map.of("redis_mode", "sentinel"))).isEqualTo("sentinel");
    assertThat(ServerInfo.mode(Map.of("server_mode", "sentinel"))).isEqualTo("sentinel");
  }
}
