/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.cli.cache.CacheCommand;
import dev.paddock.cli.lease.LeaseCommand;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.Ran;
import dev.paddock.internal.lock.TickClaim;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.InfoReply;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import dev.paddock.testkit.internal.Ports;
import dev.paddock.testkit.internal.PrimaryWithReplicas;
import dev.paddock.testkit.internal.SelfSignedCertificate;
import dev.paddock.testkit.internal.ServerClocks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code doctor} against real Redis servers, both healthy and misconfigured. */
@Tag("ci")
final class DoctorIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  static final String[] WELL = {
    "--appendonly", "yes", "--maxmemory", "100mb", "--maxmemory-policy", "noeviction"
  };

  private static Ran doctor(String... args) {
    List<String> all = new ArrayList<>(List.of(args));
    // Use a long timeout, so that a slow machine cannot fail the test.
    all.add("--command-timeout=1h");
    return Ran.run(new DoctorCommand(), all.toArray(new String[0]));
  }

  private static Ran doctorOf(RedisServerProcess server, String... more) {
    String[] args = new String[more.length + 2];
    args[0] = "--redis";
    args[1] = server.uri();
    System.arraycopy(more, 0, args, 2, more.length);
    return doctor(args);
  }

  @Test
  void healthyServer_isReportedAsHealthy() {
    try (RedisServerProcess server = RedisServerProcess.start(WELL)) {
      Ran ran = doctorOf(server);
      assertThat(ran.out())
          .contains("version", "role", "persistence", "memory", "scripts", "latency", "clock")
          .contains("All is well.")
          .doesNotContain("warning", "FAULT");
      assertThat(ran.exitCode()).isZero();
      assertThat(ran.err()).as("no progress where there is no terminal").isEmpty();

      DoctorCommand.Report report =
          Json.read(doctorOf(server, "--json").out(), DoctorCommand.Report.class);
      assertThat(report.level()).isEqualTo(Finding.Level.OK);
      assertThat(report.redis()).isEqualTo("127.0.0.1:" + server.port());
      assertThat(report.findings()).extracting(Finding::check).contains("latency", "keys");

      // Repeat as a restricted user, for whom the doctor must report only what it could check.
      server.console().command("ACL", "SETUSER", "app", "on", ">geheim", "~*", "&*", "-@all");
      for (String right : List.of("get", "set", "eval", "evalsha", "hello", "auth", "time")) {
        server.console().command("ACL", "SETUSER", "app", "+" + right);
      }
      Ran blind = doctor("--redis", "redis://app:geheim@127.0.0.1:" + server.port());
      assertThat(blind.out())
          .contains("persistence   not checked", "role          not checked")
          .contains("latency       not checked", "scripts       not checked")
          .doesNotContain("append-only", "OK       role");
    }
  }

  @Test
  void allkeysLruWithoutPersistence_isHealthyForCachesButAFaultForLocks() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      Ran ran = doctorOf(server, "--for", "leases");
      assertThat(ran.out()).contains("warning  persistence", "a restart loses leases");
      assertThat(ran.exitCode()).isEqualTo(1);

      server.console().command("CONFIG", "SET", "save", "3600 1");
      assertThat(doctorOf(server, "--for", "cache").out())
          .contains("warning  persistence", "brings back values invalidated since")
          .contains("warning  memory", "maxmemory is not set");

      server.console().command("CONFIG", "SET", "save", "");
      server.console().command("CONFIG", "SET", "maxmemory", "50mb");
      server.console().command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
      Ran cache = doctorOf(server, "--for", "cache");
      assertThat(cache.out()).contains("All is well.");
      assertThat(cache.exitCode()).isZero();

      Ran leases = doctorOf(server, "--for", "leases");
      assertThat(leases.out())
          .contains("FAULT    memory", "allkeys-lru may evict leases and fencing counters");
      assertThat(leases.exitCode()).isEqualTo(2);
    }
  }

  @Test
  void forSpring_onceLocksAreInUse_givesAdviceThatKeepsThemWorking() {
    try (RedisServerProcess server = RedisServerProcess.start();
        LeaseLock lock = LeaseLock.connect(server.uri())) {
      assertThat(doctorOf(server).out()).as("the doctor's own lease").contains("OK       lease");
      assertThat(doctorOf(server, "--for=spring").out())
          .contains("such as allkeys-lru")
          .doesNotContain("&pdk:lease:");

      Lease lease = lock.tryAcquire("job", LeaseOptions.defaults()).orElseThrow();
      assertThat(doctorOf(server, "--for=spring").out())
          .contains("1 lease", "&pdk:lease:", "a restart loses leases")
          .doesNotContain("allkeys-lru", "if this Redis holds none");

      // Between two runs of a job, only its fencing counter is left.
      lease.release();
      server.console().command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
      Ran evicting = doctorOf(server, "--for=spring");
      assertThat(evicting.out()).contains("FAULT    memory", "may evict leases");
      assertThat(evicting.exitCode()).isEqualTo(2);
      assertThat(doctorOf(server, "--for=spring", "--print-acl").out())
          .isEqualTo(Ran.run(new DoctorCommand(), "--for=spring,leases", "--print-acl").out());
    }
  }

  @Test
  void recordOfADailyTick_isNoWarning() {
    try (RedisServerProcess server = RedisServerProcess.start(WELL);
        LeaseLock lock = LeaseLock.connect(server.uri())) {
      runDailyTick(lock);

      assertThat(doctorOf(server).out()).contains("1 lease,", "All is well.");
    }
  }

  private static void runDailyTick(LeaseLock lock) {
    TickClaim claim = new TickClaim(name -> name + "@tick", () -> Duration.ofDays(1));
    Lease job = lock.tryAcquire("job", LeaseOptions.defaults().waitTime(LIMIT)).orElseThrow();
    claim.claim(job).join().orElseThrow().release();
    await()
        .atMost(LIMIT)
        .until(() ->
            lock.inspect("job@tick").join().nodes().stream()
                .anyMatch(node -> node.remaining().compareTo(Duration.ofDays(1)) > 0));
  }

  @Test
  void lockKeys_withoutTtlOrOfTheWrongType_areListed() {
    try (RedisServerProcess server = RedisServerProcess.start(WELL);
        LeaseLock lock = LeaseLock.connect(server.uri())) {
      LeaseOptions minute = LeaseOptions.defaults().leaseTime(Duration.ofMinutes(1));
      try (Lease kept = lock.tryAcquire("kept", minute).orElseThrow();
          Lease other = lock.tryAcquire("other", minute).orElseThrow()) {
        assertThat(kept.isValid() && other.isValid()).isTrue();
        assertThat(doctorOf(server).out()).contains("2 leases, 2 fencing counters");

        server.console().command("PERSIST", StoredForm.leaseKey("kept"));
        server.console().command("PEXPIRE", StoredForm.leaseKey("other"), 48 * 3_600_000);
        server.console().command("SET", StoredForm.leaseKey("foreign"), "x", "PX", 60_000);
        Ran ran = doctorOf(server);
        assertThat(ran.out())
            .contains("FAULT    keys", "1 key has no TTL", "}:kept")
            .contains("warning  keys", "1 key lasts longer", "}:other (47 h)")
            .contains("keys of the wrong type", "}:foreign (string)");
        assertThat(ran.exitCode()).isEqualTo(2);
        assertThat(doctorOf(server, "--scan-keys", "0").exitCode()).isZero();
      }
      for (int i = 0; i < 3_000; i++) {
        server.console().command("SET", "filler:" + i, "x");
      }
      assertThat(doctorOf(server, "--scan-keys", "1000").out())
          .contains("scanned", "raise --scan-keys");
    }
  }

  @Test
  void serverDownOrWrongPassword_isAFaultThatPrintsNoPassword() {
    try (RedisServerProcess server = RedisServerProcess.start("--requirepass", "geheim")) {
      String at = "127.0.0.1:" + server.port();
      Ran wrong = doctor("--redis", "redis://:falsch@" + at);
      assertThat(wrong.out())
          .contains("FAULT    connection", "it refuses the user or the password");
      assertThat(wrong.all()).doesNotContain("falsch", "geheim");
      assertThat(wrong.exitCode()).isEqualTo(2);

      Ran none = doctor("--redis", "redis://" + at);
      assertThat(none.out())
          .contains("it wants a password", "-> set PADDOCK_REDIS_PASSWORD or use --ask-password");
      assertThat(Ran.run(new LeaseCommand(), "show", "x", "--redis", "redis://" + at).err())
          .contains("it wants a password", "PADDOCK_REDIS_PASSWORD");

      Ran right = doctor("--redis", "redis://:geheim@" + at);
      assertThat(right.out()).contains("OK       role").doesNotContain("FAULT");
      assertThat(right.all()).doesNotContain("geheim");

      server.kill();
      Ran gone = doctor("--redis", "redis://:geheim@" + at);
      assertThat(gone.out()).contains("FAULT    connection", "the connection was refused");
      assertThat(gone.all()).doesNotContain("geheim");
      assertThat(gone.exitCode()).isEqualTo(2);
    }
  }

  @Test
  void doctor_reportsALaggingOrDisconnectedReplica_andAUriThatPointsAtAReplica() {
    try (PrimaryWithReplicas servers = PrimaryWithReplicas.start(1, WELL)) {
      RedisServerProcess replica = servers.replicas().get(0);
      Ran well = doctorOf(servers.primary(), "--for", "cache");
      assertThat(well.out())
          .contains("OK       replica       in sync", "connected to", "the clocks differ by")
          .contains("All is well.");
      assertThat(doctorOf(servers.primary()).out())
          .contains("warning  replica", "min-replicas-to-write 0");

      Ran named = doctorOf(replica);
      assertThat(named.out())
          .contains("FAULT    role", "it is a replica of", "connect to the primary");
      assertThat(named.exitCode()).isEqualTo(2);

      replica.pause();
      try {
        await()
            .atMost(LIMIT)
            .until(() ->
                ServerInfo.Replica.parse(
                            InfoReply.parse(servers.primary().console().text("INFO", "replication"))
                                .getOrDefault("slave0", ""))
                        .lagSeconds()
                    >= 3);
        Ran lagging = doctorOf(servers.primary(), "--read-only", "--timeout", "2s");
        assertThat(lagging.out())
            .containsPattern("(warning|FAULT  )  replica       last seen \\d+ s ago")
            .contains("warning  connection", "127.0.0.1:" + replica.port())
            .contains("Paddock works without it")
            .doesNotContain("no lease is granted");
        assertThat(lagging.exitCode())
            .isEqualTo(lagging.out().contains("FAULT    replica") ? 2 : 1);
      } finally {
        replica.resume();
      }

      servers.primary().kill();
      await()
          .atMost(LIMIT)
          .until(() -> replica.console().text("INFO", "replication").contains("link_status:down"));
      assertThat(doctorOf(replica).out()).contains("is disconnected from its primary");
    }
  }

  @Test
  void replica_withClockSkew_isReported(@TempDir Path folder) {
    List<String> command;
    ServerClocks clocks;
    try {
      clocks = ServerClocks.in(folder);
      command = List.of(clocks.command().get(0), RedisServerProcess.installed().toString());
    } catch (IllegalStateException e) {
      abort(String.valueOf(e.getMessage()));
      return;
    }
    try (PrimaryWithReplicas servers = PrimaryWithReplicas.start(command, 1, WELL)) {
      clocks.set(servers.replicas().get(0).port(), Duration.ofSeconds(5));
      Ran ran = doctorOf(servers.primary());
      assertThat(ran.out())
          .containsPattern("FAULT    clock         the clocks differ by (4[89]|50)\\d\\d\\.")
          .contains("127.0.0.1:" + servers.replicas().get(0).port() + " is ahead of");
      assertThat(ran.exitCode()).isEqualTo(2);

      clocks.set(servers.replicas().get(0).port(), Duration.ofMillis(-700));
      assertThat(doctorOf(servers.primary()).out())
          .contains("warning  clock         the clocks differ by", "tagSkew");
    }
  }

  @Test
  void redlock_checksEveryServer() {
    try (RedisServerProcess a = RedisServerProcess.start(WELL);
        RedisServerProcess b = RedisServerProcess.start(WELL);
        RedisServerProcess c = RedisServerProcess.start(WELL)) {
      String[] all = {"--redlock", a.uri(), b.uri(), c.uri()};
      Ran before = doctor(all);
      assertThat(before.out())
          .contains("0 of 3 servers vote, 2 are needed: no lease is granted", "bootstrap");
      assertThat(before.exitCode()).isEqualTo(2);

      LettuceRedis.redlock(List.of(a.uri(), b.uri(), c.uri()))
          .bootstrap(RedlockBootstrap.NEW_SERVERS);
      try (LeaseLock lock =
          LeaseLock.newBuilder()
              .store(LettuceRedis.redlock(List.of(a.uri(), b.uri(), c.uri())))
              .build()) {
        runDailyTick(lock);
      }
      Ran well = doctor(all);
      assertThat(well.out()).contains("3 of 3 servers vote", "OK       lease", "All is well.");
      assertThat(well.exitCode()).isZero();

      Ran twice = doctor("--redlock", a.uri(), b.uri(), "redis://localhost:" + a.port());
      assertThat(twice.out())
          .contains("FAULT    redlock       it is the same server as 127.0.0.1:" + a.port())
          .doesNotContain("it rejoins automatically");
      Ran same = doctor("--redlock", a.uri(), b.uri(), a.uri());
      assertThat(same.out()).contains("it is listed twice");
      assertThat(same.exitCode()).isEqualTo(2);

      b.console().command("CONFIG", "SET", "maxmemory-policy", "volatile-ttl");
      c.kill();
      Ran broken = doctor(all);
      assertThat(broken.out())
          .contains("volatile-ttl may evict votes", "Redlock refuses such a server")
          .contains("FAULT    connection", "1 of 3 servers vote")
          .contains("start it, or check its log: leases are granted")
          .doesNotContain("loads independently", "it rejoins automatically");
    }
  }

  @Test
  void sentinelDeployment_checksTheSentinelsAndTheirServers() {
    try (SentinelGroup group = SentinelGroup.start(WELL)) {
      await()
          .atMost(LIMIT)
          .untilAsserted(() ->
              assertThat(doctor("--redis", group.uri(), "--for", "cache").out())
                  .contains("3 Sentinels monitor the primary", "All is well."));
      assertThat(doctor("--redis", group.uri().replace("#mymaster", "#other")).out())
          .contains("it does not monitor a primary named \"other\"");
      assertThat(Ran.run(new LeaseCommand(), "show", "x", "--redis", group.uri()).out())
          .contains("x: free", "no waiters");
      assertThat(Ran.run(new CacheCommand(), "show", "posts", "1", "--redis", group.uri()).out())
          .contains("posts:1: nothing is stored");

      String mistaken = "127.0.0.1:" + group.sentinels().get(0).port();
      Ran sentinel = doctor("--redis", "redis://" + mistaken);
      assertThat(sentinel.out())
          .contains("it is a Sentinel", "redis-sentinel://" + mistaken + "/0#mymaster")
          .doesNotContain("OK ", "persistence");
      assertThat(Ran.run(new LeaseCommand(), "show", "x", "--redis", "redis://" + mistaken).err())
          .contains("is a Sentinel, which keeps no data");

      group.sentinels().get(0).kill();
      Ran ran = doctor("--redis", group.uri(), "--for", "cache");
      assertThat(ran.out()).contains("FAULT    sentinel");
      assertThat(ran.exitCode()).isEqualTo(2);
    }
  }

  static RedisServerProcess startWithTls(List<String> settings) {
    Path program;
    try {
      program = RedisServerProcess.installed();
    } catch (IllegalStateException e) {
      return abort("no redis-server is installed");
    }
    try {
      return RedisServerProcess.start(program, settings.toArray(String[]::new));
    } catch (IllegalStateException e) {
      if (String.valueOf(e.getMessage()).matches("(?s).*>>> 'tls-[^\\n]*\\s+Bad directive.*")) {
        return abort("the installed redis-server was built without TLS");
      }
      throw e;
    }
  }

  @Test
  void doctorLeaseAndCacheCommands_connectOverTlsAsAnAclUser(@TempDir Path folder)
      throws Exception {
    SelfSignedCertificate certificate = SelfSignedCertificate.in(folder);
    int port = Ports.reserve();
    List<String> settings = new ArrayList<>(List.of(WELL));
    settings.addAll(List.of("--tls-port", Integer.toString(port), "--tls-auth-clients", "no"));
    settings.addAll(List.of("--tls-cert-file", certificate.certificate().toString()));
    settings.addAll(List.of("--tls-key-file", certificate.key().toString()));
    try (RedisServerProcess server = startWithTls(settings)) {
      server.console().command("ACL", "SETUSER", "shop", "on", ">geheim", "~*", "&*", "+@all");
      server.console().command("ACL", "SETUSER", "default", "off");
      String at = "rediss://shop:geheim@127.0.0.1:" + port;
      String uri = at + "?verifyPeer=NONE";
      Ran well = doctor("--redis", uri);
      assertThat(well.out()).contains("All is well.");
      assertThat(Ran.run(new LeaseCommand(), "show", "x", "--redis", uri).out())
          .contains("x: free", "no waiters");
      assertThat(Ran.run(new CacheCommand(), "show", "posts", "1", "--redis", uri).out())
          .contains("posts:1: nothing is stored");

      Ran untrusted = doctor("--redis", at);
      assertThat(untrusted.out()).contains("FAULT    connection", "TLS failed");
      assertThat(untrusted.all()).doesNotContain("geheim");
    }
  }

  @Test
  void cluster_checksEveryNode() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      Ran ran = doctor("--redis", cluster.uri(), "--for", "cache", "--pings", "20");
      assertThat(ran.out()).contains("16384 slots are served by 3 masters").doesNotContain("FAULT");
      for (RedisServerProcess node : cluster.nodes()) {
        assertThat(ran.out()).contains("\n127.0.0.1:" + node.port() + "\n");
      }
      assertThat(ran.out().lines().filter(line -> line.contains("maxmemory is not set")))
          .as("what is the same on all is said once")
          .hasSize(1);

      int slot = 5_461;
      List<RedisServerProcess> ownerFirst = new ArrayList<>(cluster.nodes());
      RedisServerProcess owner = cluster.masterOfSlot(slot);
      ownerFirst.remove(owner);
      ownerFirst.add(0, owner);
      for (RedisServerProcess node : ownerFirst) {
        node.console().command("CLUSTER", "DELSLOTS", slot);
      }
      assertThat(doctor("--redis", cluster.uri(), "--for", "cache", "--pings", "1").out())
          .contains("the slot 5461 has no master", "redis-cli --cluster fix 127.0.0.1:")
          .doesNotContain("check for failed masters");

      RedisServerProcess killed = cluster.masters().get(0);
      killed.kill();
      await()
          .atMost(LIMIT)
          .untilAsserted(() ->
              assertThat(
                      doctor(
                              "--redis",
                              cluster.uri(),
                              "--for",
                              "cache",
                              "--pings",
                              "1",
                              "--timeout",
                              "1s")
                          .out())
                  .contains("the cluster reports it as failed"));
      Ran stopped = Ran.run(new LeaseCommand(), "show", "x", "--redis", cluster.uri());
      assertThat(stopped.all()).doesNotContain("Exception");
    }
  }

  @Test
  void doctorLeaseAndCacheCommands_connectToASingleNodeClusterThatAnnouncesNoHost()
      throws Exception {
    String bus = Integer.toString(Ports.reserve());
    try (RedisServerProcess node =
        RedisServerProcess.start(
            RedisServerProcess.bundled(), "--cluster-enabled", "yes", "--cluster-port", bus)) {
      node.console().command("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
      await()
          .atMost(LIMIT)
          .until(() -> node.console().text("CLUSTER", "INFO").contains("state:ok"));
      assertThat(doctorOf(node).all()).contains("16384 slots", "this master has no replica");
      String at = "--redis=" + node.uri();
      assertThat(Ran.run(new LeaseCommand(), "list", at).all()).contains("no leases");
      assertThat(Ran.run(new CacheCommand(), "show", "posts", "1", at).all())
          .contains("nothing is stored");
    }
  }
}
