/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Ran;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.PrimaryWithReplicas;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the {@code lease} commands against real servers. */
@Tag("ci")
final class LeaseToolIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final LeaseOptions MINUTES =
      LeaseOptions.defaults().leaseTime(Duration.ofMinutes(1));

  private static Ran lease(String... args) {
    return Ran.run(new LeaseCommand(), args);
  }

  private static LeaseView.Report report(String... args) {
    return Json.read(lease(args).out(), LeaseView.Report.class);
  }

  private static Lease held(LeaseLock lock, String name) {
    return lock.tryAcquire(name, MINUTES).orElseThrow();
  }

  @Test
  void list_skipsKeysWhoseNamesNoLeaseCanHave() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      for (String name : List.of("nightly\r", "n".repeat(201))) {
        server.console().command("HSET", StoredForm.leaseKey(name), "field", "value");
      }
      assertThat(lease("list", "--redis=" + server.uri()).all())
          .isEqualToIgnoringNewLines("no leases");
    }
  }

  @Test
  void lock_whoseLastHolderIsOnlyRemembered_isFreeAndNotListed() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      byte[] key = StoredForm.leaseKey("nightly");
      server.console().command("HSET", key, "o", "a".repeat(32), "q", "00000001,", "k", 300_000);
      server.console().command("PEXPIRE", key, 299_000);
      String at = "--redis=" + server.uri();

      assertThat(lease("show", "nightly", at).out()).contains("nightly: free", "no waiters");
      assertThat(lease("list", at).all()).isEqualToIgnoringNewLines("no leases");
    }
  }

  @Test
  void lease_onOneServer_isShownListedAndReleasedOnlyWithItsOwnerId() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start();
        LeaseLock lock = LeaseLock.connect(server.uri());
        LeaseLock second = LeaseLock.connect(server.uri())) {
      String at = "--redis=" + server.uri();
      Ran free = lease("show", "nightly", at);
      assertThat(free.out()).contains("nightly: free", "no waiters");
      assertThat(free.exitCode()).isEqualTo(ExitCodes.NEGATIVE_RESULT);
      assertThat(lease("list", at).exitCode()).isEqualTo(ExitCodes.NEGATIVE_RESULT);

      Lease lease = held(lock, "nightly");
      Ran shown = lease("show", "nightly", at);
      assertThat(shown.out())
          .contains("nightly: held by ", Long.toString(lease.fencingToken()), "no waiters")
          .contains("127.0.0.1:" + server.port() + " ");
      assertThat(shown.exitCode()).isZero();
      assertThat(shown.out()).contains("holder: " + lease.holder());
      LeaseView.Report report = report("show", "nightly", at, "--json");
      String owner = requireNonNull(report.nodes().get(0).owner());
      assertThat(report.nodes().get(0).token()).isEqualTo(Long.toString(lease.fencingToken()));
      assertThat(report.nodes().get(0).remainingMillis()).isBetween(1L, 60_000L);

      CompletableFuture<Optional<Lease>> waiting =
          second.tryAcquireAsync("nightly", MINUTES.waitTime(LIMIT));
      await()
          .atMost(LIMIT)
          .untilAsserted(
              () -> assertThat(lease("show", "nightly", at).out()).contains("1 waiting process"));
      assertThat(lease("list", at).out())
          .contains("nightly: held by " + owner, "holder: " + lease.holder());

      String stranger = "0".repeat(32);
      Ran refused = lease("release", "nightly", at, "--owner", stranger);
      assertThat(refused.out()).contains("not released, it is not held by " + stranger);
      assertThat(refused.exitCode()).isEqualTo(ExitCodes.NEGATIVE_RESULT);
      assertThat(report("show", "nightly", at, "--json").nodes().get(0).owner()).isEqualTo(owner);

      Ran released = lease("release", "nightly", at, "--owner", owner);
      assertThat(released.out()).contains("nightly: released; it was held by " + owner);
      assertThat(released.exitCode()).isZero();
      assertThat(waiting.get(LIMIT.toSeconds(), TimeUnit.SECONDS))
          .as("who waited was told")
          .isPresent();
      assertThat(report("show", "nightly", at, "--json").nodes().get(0).owner())
          .isNotNull()
          .isNotEqualTo(owner);
    }
  }

  @Test
  void documentedRedisCliCommands_readTheKeyThatShowPrints() throws Exception {
    assumeTrue(shell("command -v redis-cli || true").size() == 1, "no redis-cli on the PATH");
    String page = Files.readString(Path.of("../docs/operations/troubleshooting.md"));
    int from = page.indexOf("redis-cli --scan");
    String commands = page.substring(from, page.indexOf("```", from));
    try (RedisServerProcess server = RedisServerProcess.start();
        LeaseLock lock = LeaseLock.connect(server.uri())) {
      String at = "--redis=" + server.uri();
      String key = report("show", "nightly-report", at, "--json").redisKey();
      Lease lease = held(lock, "nightly-report");
      assertThat(lease("show", "nightly-report", at).out()).contains("Redis key: " + key);

      List<String> printed = shell(commands.replace("redis-cli", "redis-cli -p " + server.port()));

      assertThat(printed).hasSize(5).startsWith(key, lease.holder(), lease.uniqueId());
      assertThat(Long.parseLong(printed.get(3))).isEqualTo(lease.fencingToken());
      assertThat(Long.parseLong(printed.get(4))).isBetween(1L, 60_000L);
    }
  }

  private static List<String> shell(String script) throws Exception {
    Process shell = new ProcessBuilder("sh", "-ec", script).redirectErrorStream(true).start();
    String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
    assertThat(shell.waitFor()).as(output).isZero();
    return output.lines().toList();
  }

  @Test
  void forcedRelease_requiresConfirmationOrTheYesOption() {
    try (RedisServerProcess server = RedisServerProcess.start();
        LeaseLock lock = LeaseLock.connect(server.uri())) {
      String at = "--redis=" + server.uri();
      Lease lease = held(lock, "stuck");
      assertThat(lease.isValid()).isTrue();
      server.console().command("PERSIST", StoredForm.leaseKey("stuck"));
      assertThat(lease("show", "stuck", at).out())
          .contains(", forever: its key has no TTL", "no TTL!")
          .doesNotContain("for 0 ms");
      assertThat(lease("list", at).out()).contains("forever: its key has no TTL, no waiters");
      assertThat(report("show", "stuck", at, "--json").nodes().get(0).remainingMillis())
          .isEqualTo(-1);

      Ran asked = lease("release", "stuck", at, "--force");
      assertThat(asked.err()).contains("without a terminal add --yes");
      assertThat(asked.exitCode()).isEqualTo(ExitCodes.USAGE);
      assertThat(lease("show", "stuck", at).exitCode()).isZero();

      Ran released = lease("release", "stuck", at, "--force", "--yes", "--json");
      assertThat(released.exitCode()).isZero();
      assertThat(Json.read(released.out(), LeaseReleaseCommand.Report.class).released()).hasSize(1);
      assertThat(lease("show", "stuck", at).exitCode()).isEqualTo(ExitCodes.NEGATIVE_RESULT);
      assertThat(lease("release", "stuck", at, "--force", "--yes").exitCode())
          .isEqualTo(ExitCodes.NEGATIVE_RESULT);
    }
  }

  @Test
  void show_lockHeldOnBothOldAndNewPrimary_printsTwoHoldersAndBothFencingTokens() {
    try (PrimaryWithReplicas servers = PrimaryWithReplicas.start(1)) {
      RedisServerProcess old = servers.primary();
      RedisServerProcess promoted = servers.replicas().get(0);
      // Promote the replica before the lease is granted, so that it never receives the lease.
      promoted.console().command("REPLICAOF", "NO", "ONE");
      try (LeaseLock one = LeaseLock.connect(old.uri());
          LeaseLock two = LeaseLock.connect(promoted.uri())) {
        Lease first = held(one, "flush");
        Lease second = held(two, "flush");
        Ran ran = lease("show", "flush", "--redis", promoted.uri(), "--old-primary", old.uri());
        assertThat(ran.out())
            .contains("TWO HOLDERS")
            .contains(Long.toString(first.fencingToken()), Long.toString(second.fencingToken()));
        assertThat(ran.exitCode()).isEqualTo(ExitCodes.FAULT);
        assertThat(lease("show", "flush", "--redis", promoted.uri()).exitCode()).isZero();
      }
    }
  }

  @Test
  void show_redlock_printsEachServerAndTheOverallState() {
    try (RedisServerProcess a = RedisServerProcess.start();
        RedisServerProcess b = RedisServerProcess.start();
        RedisServerProcess c = RedisServerProcess.start()) {
      List<String> uris = List.of(a.uri(), b.uri(), c.uri());
      String at =
          "--redis=redlock://127.0.0.1:"
              + a.port()
              + ",127.0.0.1:"
              + b.port()
              + ",127.0.0.1:"
              + c.port();
      LettuceRedis.redlock(uris).bootstrap(RedlockBootstrap.NEW_SERVERS);
      try (LeaseLock lock = LeaseLock.newBuilder().store(LettuceRedis.redlock(uris)).build()) {
        Lease lease = held(lock, "reindex");
        Ran shown = lease("show", "reindex", at);
        assertThat(shown.out()).contains("held by", " of 3 servers", "no waiters");
        assertThat(shown.out()).contains(Long.toString(lease.fencingToken()));
        assertThat(shown.out()).contains("Redis key: pdk:{redlock}:l:reindex");
        assertThat(report("show", "reindex", at, "--json").redisKey())
            .isEqualTo("pdk:{redlock}:l:reindex");
        assertThat(lease("list", at).out())
            .contains("reindex: held by")
            .containsOnlyOnce("holder: " + lease.holder());

        c.kill();
        LeaseView.Report minority = report("show", "reindex", at, "--json", "--timeout=2s");
        assertThat(minority.verdict()).hasToString("HELD");
        assertThat(minority.nodes().get(2).error()).isNotNull();

        b.console().command("FLUSHALL");
        Ran split = lease("show", "reindex", at, "--timeout=2s");
        assertThat(split.out()).contains("unknown: too few servers", "may not vote");
        assertThat(split.exitCode()).isEqualTo(ExitCodes.UNREACHABLE);
      }
    }
  }

  @Test
  void showAndList_onARedisCluster_findEveryHeldLock() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start();
        LeaseLock lock = LeaseLock.connect(cluster.uri())) {
      for (String name : List.of("one", "two", "three", "four")) {
        Lease lease = held(lock, name);
        Ran ran = lease("show", name, "--redis=" + cluster.uri());
        assertThat(ran.out()).contains(Long.toString(lease.fencingToken()), "no waiters");
      }
      assertThat(lease("list", "--redis=" + cluster.uri()).out().lines()).hasSize(4);
    }
  }

  @Test
  void watch_printsAcquisitionsAndReleases() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start();
        LeaseLock lock = LeaseLock.connect(server.uri())) {
      CompletableFuture<Ran> watching =
          CompletableFuture.supplyAsync(() ->
              lease("watch", "w", "--redis=" + server.uri(), "--for", "4s", "--every", "20ms"));
      // Acquire repeatedly, because the test cannot tell when the watch has started.
      while (!watching.isDone()) {
        try (Lease lease = held(lock, "w")) {
          assertThat(lease.isValid()).isTrue();
          watching.completeOnTimeout(null, LIMIT.toSeconds(), TimeUnit.SECONDS);
          var _ = new CountDownLatch(1).await(200, TimeUnit.MILLISECONDS);
        }
        var _ = new CountDownLatch(1).await(200, TimeUnit.MILLISECONDS);
      }
      Ran ran = requireNonNull(watching.get());
      assertThat(ran.out()).contains("  free, no waiters").contains("  held by ", ", token ");
      assertThat(ran.exitCode()).isZero();
    }
  }

  @Test
  void redisDown_isReportedAsUnreachable() {
    String uri;
    try (RedisServerProcess server = RedisServerProcess.start()) {
      uri = server.uri();
    }
    Ran ran = lease("show", "x", "--redis", uri);
    assertThat(ran.err()).contains("can't open Redis at 127.0.0.1:", "the connection was refused");
    assertThat(ran.exitCode()).isEqualTo(ExitCodes.UNREACHABLE);
    assertThat(lease("list", "--redis", uri).exitCode()).isEqualTo(ExitCodes.UNREACHABLE);
  }

  @Test
  void show_onAReplicaOrWithAnUnreachableOldPrimary_warns() {
    try (RedisServerProcess server = RedisServerProcess.start();
        LeaseLock lock = LeaseLock.connect(server.uri())) {
      String at = "--redis=" + server.uri();
      String token = Long.toString(held(lock, "flush").fencingToken());
      Ran ran = lease("show", "flush", at, "--old-primary=redis://127.0.0.1:1");
      assertThat(ran.out()).contains("flush: held by", token);
      assertThat(ran.err()).contains("a second holder is not ruled out").doesNotContain("replica");
      assertThat(ran.exitCode()).isEqualTo(ExitCodes.UNREACHABLE);

      server.console().command("REPLICAOF", "127.0.0.1", 1);
      assertThat(lease("show", "flush", at).err())
          .contains("is a replica", "connect to the primary");
    }
  }

  private static Ran onGroup(List<RedisServerProcess> servers, String... args) {
    return lease(
        Stream.of(
                Stream.of(args),
                Stream.of("--longest-lease=1s", "--redlock"),
                servers.stream().map(RedisServerProcess::uri))
            .flatMap(part -> part)
            .toArray(String[]::new));
  }

  private static long nextToken(List<RedisServerProcess> servers) {
    var group =
        LettuceRedis.redlock(servers.stream().map(RedisServerProcess::uri).toList())
            .longestLease(Duration.ofSeconds(1));
    try (LeaseLock lock = LeaseLock.newBuilder().store(group).build();
        Lease lease =
            lock.tryAcquire("job", LeaseOptions.defaults().waitTime(LIMIT)).orElseThrow()) {
      return lease.fencingToken();
    }
  }

  @Test
  void redlockBootstrapCommand_afterReplacingAServer_keepsFencingTokensIncreasing() {
    try (RedisServerProcess a = RedisServerProcess.start();
        RedisServerProcess b = RedisServerProcess.start();
        RedisServerProcess c = RedisServerProcess.start();
        RedisServerProcess d = RedisServerProcess.start()) {
      List<RedisServerProcess> before = List.of(a, b, c);
      List<RedisServerProcess> after = List.of(a, b, d);
      assertThat(lease("bootstrap", "--redis", a.uri()).exitCode()).isEqualTo(ExitCodes.USAGE);
      assertThat(onGroup(before, "status").exitCode()).isEqualTo(ExitCodes.FAULT);
      assertThat(onGroup(before, "bootstrap", "--new-servers").out()).contains("3 of 3");
      long token = nextToken(before);
      c.console().command("FLUSHALL");
      assertThat(onGroup(before, "status").exitCode()).isEqualTo(ExitCodes.NEGATIVE_RESULT);

      assertThat(onGroup(after, "bootstrap", "--new-servers").exitCode())
          .isEqualTo(ExitCodes.UNREACHABLE);
      assertThat(
              Json.read(
                      onGroup(after, "bootstrap", "--json").out(),
                      RedlockStatusCommand.Report.class)
                  .voting())
          .isEqualTo(3);
      assertThat(nextToken(after)).isGreaterThan(token);
      assertThatThrownBy(() -> nextToken(before)).isInstanceOf(StoreException.class);
    }
  }
}
