/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Ran;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Runs the {@code cache} commands against real Redis servers. */
@Tag("ci")
final class CacheToolIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private static Ran cache(String... args) {
    return Ran.run(new CacheCommand(), args);
  }

  private static Cache<String, String> posts(Paddock paddock) {
    return paddock
        .<String, String>cache("posts", Codecs.string())
        .keyPrefix("shop:")
        .timeToLive(Duration.ofMinutes(10))
        .jitter(0)
        .serveStaleFor(Duration.ofMinutes(10))
        .tagLag(Duration.ZERO)
        .build();
  }

  private static Ran show(RedisServerProcess server, String key, String... more) {
    String[] args = new String[more.length + 5];
    args[0] = "show";
    args[1] = "posts";
    args[2] = key;
    args[3] = "--prefix=shop:";
    args[4] = "--redis=" + server.uri();
    System.arraycopy(more, 0, args, 5, more.length);
    return cache(args);
  }

  /** Allows for a busy machine, where a JVM's first connection can take many seconds. */
  private static Paddock connect(String uri) {
    return Paddock.newBuilder().store(uri).connectTimeout(Duration.ofMinutes(1)).build();
  }

  @Test
  void show_printsWhetherAKeyIsMissingFreshStaleOrUnreadable() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Paddock paddock = connect(server.uri())) {
      Cache<String, String> posts = posts(paddock);
      Ran none = show(server, "42");
      assertThat(none.out()).contains("shop:posts:42: nothing is stored", "no load in progress");
      assertThat(none.exitCode()).isEqualTo(ExitCodes.NEGATIVE_RESULT);

      String loaded = posts.get("42", id -> "hello");
      assertThat(loaded).isEqualTo("hello");
      Ran fresh = show(server, "42");
      assertThat(fresh.out())
          .contains("fresh for another 9 min", "a fill, lease 1 of the epoch", "5 of them payload")
          .doesNotContain("hello");
      assertThat(fresh.exitCode()).isZero();
      ValueView.Report report =
          Json.read(show(server, "42", "--json").out(), ValueView.Report.class);
      assertThat(report.state()).isEqualTo(ValueView.State.FRESH);
      assertThat(report.bytes()).as("header, marker version and payload").isEqualTo(99 + 18 + 5);
      assertThat(report.payloadBytes()).isEqualTo(5);

      posts.expire("42");
      assertThat(show(server, "42").out()).contains("stale for", "expired manually (no epoch)");

      byte[] leaseKey = StoredForm.fillLeaseKey(StoreKey.of("shop:posts:8"));
      server.console().command("SET", leaseKey, "E", "PX", 3_600_000);
      assertThat(show(server, "8").out()).contains("nothing is stored", "was just invalidated");

      server.console().command("SET", "shop:posts:7", "not ours");
      Ran foreign = show(server, "7");
      assertThat(foreign.out()).contains("unreadable: shorter than a header", "forever");
      assertThat(foreign.exitCode()).isEqualTo(ExitCodes.FAULT);
      server.console().command("DEL", "shop:posts:7");
      server.console().command("LPUSH", "shop:posts:7", "a list");
      server
          .console()
          .command("SET", StoredForm.fillLeaseKey(StoreKey.of("shop:posts:7")), "nonsense");
      Ran list = show(server, "7");
      assertThat(list.out())
          .contains("unreadable: another type of key", "something else is stored");
      assertThat(list.exitCode()).isEqualTo(ExitCodes.FAULT);
    }
  }

  @Test
  void show_loadInProgress_printsTheLeaseOwner() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start();
        Paddock paddock = connect(server.uri())) {
      Cache<String, String> posts = posts(paddock);
      CountDownLatch loading = new CountDownLatch(1);
      CountDownLatch go = new CountDownLatch(1);
      CompletableFuture<String> load =
          CompletableFuture.supplyAsync(() ->
              posts.get(
                  "1",
                  id -> {
                    loading.countDown();
                    return go.await(60, TimeUnit.SECONDS) ? "done" : "late";
                  }));
      try {
        assertThat(loading.await(60, TimeUnit.SECONDS)).isTrue();
        ValueView.Report report =
            Json.read(show(server, "1", "--json").out(), ValueView.Report.class);
        assertThat(report.loader()).matches("[0-9a-f]{32}");
        assertThat(show(server, "1").out())
            .contains(
                report.loader() + " is loading: lease granted or renewed",
                "no other process is waiting");
      } finally {
        go.countDown();
      }
      assertThat(load.get(60, TimeUnit.SECONDS)).isEqualTo("done");
      assertThat(show(server, "1").out()).contains("no load in progress");
    }
  }

  @Test
  void invalidateCommand_byKeyTagOrAll_makesARunningApplicationMissThoseEntries() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Paddock paddock = connect(server.uri())) {
      Cache<String, String> posts = posts(paddock);
      String[] at = {"--prefix=shop:", "--redis=" + server.uri()};

      posts.put("1", "one");
      posts.put("2", "two", posts.options().tags("news"));

      Ran stale = cache("invalidate", "posts", "1", "--stale", at[0], at[1]);
      assertThat(stale.out()).contains("shop:posts:1: made stale; it was fresh for another");
      assertThat(show(server, "1").out()).contains("stale for");
      Ran gone = cache("invalidate", "posts", "1", "--hold-off=1m", at[0], at[1]);
      assertThat(gone.exitCode()).isZero();
      assertThat(posts.getIfPresent("1")).isNull();
      assertThat(show(server, "1").out()).contains("hold-off after an invalidation");

      assertThat(posts.getIfPresent("2")).isEqualTo("two");
      assertThat(cache("invalidate", "posts", "--tag=news", at[0], at[1]).exitCode()).isZero();
      assertThat(posts.getIfPresent("2")).as("outdated by its tag").isNull();
      assertThat(show(server, "2").out())
          .contains("outdated by its tag news", "the load began before it");
      server.console().command("DEL", "pdk:tag:shop:posts:news");
      assertThat(show(server, "2").out())
          .contains("outdated by a lost marker of its tag news")
          .doesNotContain("1970");

      posts.put("3", "three");
      Ran asked = cache("invalidate", "posts", "--all", at[0], at[1]);
      assertThat(asked.err()).contains("without a terminal add --yes");
      assertThat(asked.exitCode()).isEqualTo(ExitCodes.USAGE);
      assertThat(posts.getIfPresent("3")).isEqualTo("three");
      assertThat(cache("invalidate", "posts", "--all", "--yes", at[0], at[1]).exitCode()).isZero();
      assertThat(posts.getIfPresent("3")).isNull();
      assertThat(show(server, "3").out()).contains("outdated by a clear of the cache");
    }
  }

  private static CacheInvalidateCommand.Report invalidate(String... args) {
    String[] all = new String[args.length + 2];
    all[0] = "invalidate";
    all[1] = "--json";
    System.arraycopy(args, 0, all, 2, args.length);
    return Json.read(cache(all).out(), CacheInvalidateCommand.Report.class);
  }

  @Test
  void invalidateAll_cacheWithoutTags_warnsAndNeedsTheDeleteOption() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start();
        Paddock paddock = connect(server.uri())) {
      Cache<String, String> plain =
          paddock.<String, String>cache("posts[2]", Codecs.string()).keyPrefix("shop:").build();
      String[] at = {"--prefix=shop:", "--redis=" + server.uri()};
      for (int i = 0; i < 2_500; i++) {
        plain.put("" + i, "old");
      }

      Ran barrier = cache("invalidate", "posts[2]", "--all", "--yes", at[0], at[1]);
      assertThat(plain.getIfPresent("7")).as("no barrier counts here").isEqualTo("old");
      assertThat(barrier.out())
          .contains(
              "an invalidation timestamp was set",
              "only if the cache was built with tagLag",
              "--delete")
          .doesNotContain("invalidated");
      assertThat(invalidate("posts[2]", "--tag=news", at[0], at[1]).outcome())
          .isEqualTo(CacheInvalidateCommand.Outcome.BARRIER_RAISED);

      Ran mistyped = cache("invalidate", "psots[2]", "--all", "--yes", at[0], at[1]);
      assertThat(mistyped.out()).contains("no values were found for this cache: check the name");
      assertThat(cache("invalidate", "osts[2]", "--all", "--yes", at[1]).out())
          .as("a part of another name")
          .contains("no values were found for this cache: check the name");
      assertThat(mistyped.exitCode()).isEqualTo(ExitCodes.NEGATIVE_RESULT);
      Ran unprefixed = cache("invalidate", "posts[2]", "--all", "--yes", at[1]);
      assertThat(unprefixed.out()).contains("some exist for shop:posts[2]: add --prefix shop:");
      assertThat(cache("show", "posts[2]", "7", at[1]).out()).contains("add --prefix shop:");
      assertThat(cache("invalidate", "posts[2]", "7", at[1]).out()).contains("add --prefix shop:");
      assertThat(cache("invalidate", "psots[2]", "7", "--scan-keys=1", at[0], at[1]).out())
          .as("a partial scan cannot tell that the cache is empty")
          .contains("nothing was stored")
          .doesNotContain("no values were found");

      // Add keys that are not Paddock's or belong to another cache.
      server.console().command("SET", "shop:posts[2]:counter", "12345");
      server.console().command("RPUSH", "shop:posts[2]:list", "a");
      server.console().command("SET", "shop:posts2:1", "x");
      CountDownLatch loading = new CountDownLatch(1);
      CountDownLatch go = new CountDownLatch(1);
      CompletableFuture<String> load =
          CompletableFuture.supplyAsync(() ->
              plain.get(
                  "slow",
                  id -> {
                    loading.countDown();
                    return go.await(60, TimeUnit.SECONDS) ? "old" : "late";
                  }));
      assertThat(loading.await(60, TimeUnit.SECONDS)).isTrue();
      CacheInvalidateCommand.Report deleted =
          invalidate("posts[2]", "--all", "--delete", "--yes", at[0], at[1]);
      go.countDown();
      assertThat(load.get(60, TimeUnit.SECONDS)).isEqualTo("old");
      assertThat(deleted.outcome()).isEqualTo(CacheInvalidateCommand.Outcome.INVALIDATED);
      assertThat(deleted.deleted()).isEqualTo(2_500);
      assertThat(deleted.text()).contains("loaded for 1 more key will not", "2 keys were skipped");
      assertThat(plain.getIfPresent("7")).isNull();
      assertThat(plain.getIfPresent("slow")).as("loaded from before").isNull();
      assertThat(server.console().text("GET", "shop:posts[2]:counter")).isEqualTo("12345");
      assertThat(server.console().text("GET", "shop:posts2:1")).isEqualTo("x");

      plain.put("1", "new");
      assertThat(
              invalidate("posts[2]", "--all", "--delete", "--yes", "--scan-keys=1", at[0], at[1])
                  .outcome())
          .isIn(CacheInvalidateCommand.Outcome.INVALIDATED, CacheInvalidateCommand.Outcome.PARTLY);
    }
  }

  @Test
  void deleteAll_markThatExpiresDuringTheScan_isNoLoad() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start();
        CloudRedisProxy proxy = new CloudRedisProxy(server.port());
        Paddock paddock = connect(server.uri())) {
      paddock.<String, String>cache("posts", Codecs.string()).build().put("1", "old");
      String mark =
          new String(StoredForm.fillLeaseKey(StoreKey.of("posts:2".getBytes(UTF_8))), UTF_8);
      server.console().command("SET", mark, "E");
      proxy.commandRewriter =
          words -> {
            if (words.equals(List.of("GET", mark))) {
              server.console().command("DEL", mark);
            }
            return words;
          };

      var deleted = invalidate("posts", "--all", "--delete", "--yes", "--redis=" + proxy.uri());

      assertThat(server.console().command("GET", mark)).isNull();
      assertThat(deleted.text()).isEqualTo("posts: 1 value deleted");
    }
  }

  @Test
  void watch_printsLoadsPutsAndKeyAndTagInvalidations() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start();
        Paddock paddock = connect(server.uri())) {
      Cache<String, String> posts = posts(paddock);
      AtomicReference<Ran> ran = new AtomicReference<>();
      Thread watching =
          new Thread(() ->
              ran.set(
                  cache(
                      "watch",
                      "posts",
                      "1",
                      "--prefix=shop:",
                      "--redis=" + server.uri(),
                      "--for=6s",
                      "--every=20ms")));
      watching.start();
      await()
          .atMost(LIMIT)
          .until(() -> server.console().text("CLIENT", "LIST", "TYPE", "pubsub").contains("addr="));
      // Repeat the load, because the watch may miss it between two polls.
      while (watching.isAlive()) {
        String _ = posts.get("1", id -> "loaded");
        watching.join(100);
        posts.put("1", "put");
        watching.join(100);
        posts.expire("1");
        watching.join(100);
        posts.invalidate("1");
        watching.join(100);
        posts.invalidateTag("news");
      }
      Ran watched = requireNonNull(ran.get());
      assertThat(watched.out())
          .contains("  now        shop:posts:1: ")
          .contains("  filled     shop:posts:1: fresh for another", "; the load took ")
          .contains("  put        shop:posts:1: ")
          .contains("  stale      shop:posts:1: ")
          .contains("  gone       shop:posts:1: nothing is stored")
          .contains("  changed    shop:posts:1: put, invalidated or made stale")
          .contains("  barrier    tag news: ");
      assertThat(watched.exitCode()).isZero();
    }
  }

  @Test
  void showAndDeleteAll_onARedisCluster_findKeysOnEveryMaster() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start();
        Paddock paddock = connect(cluster.uri())) {
      Cache<String, String> posts = posts(paddock);
      for (String key : new String[] {"1", "2", "3", "4"}) {
        posts.put(key, "value");
        Ran ran = cache("show", "posts", key, "--prefix=shop:", "--redis=" + cluster.uri());
        assertThat(ran.out())
            .contains("fresh for another", "for another", "put, or expired manually");
        assertThat(ran.exitCode()).isZero();
      }
      CacheInvalidateCommand.Report deleted =
          invalidate(
              "posts", "--all", "--delete", "--yes", "--prefix=shop:", "--redis=" + cluster.uri());
      assertThat(deleted.deleted()).as("on all masters").isEqualTo(4);
      assertThat(posts.getIfPresent("3")).isNull();
    }
  }

  @Test
  void redisDown_isReportedWithoutThePassword() {
    String uri;
    try (RedisServerProcess server = RedisServerProcess.start()) {
      uri = "redis://:geheim@127.0.0.1:" + server.port();
    }
    Ran ran = cache("show", "posts", "1", "--redis", uri);
    assertThat(ran.err()).contains("the connection was refused");
    assertThat(ran.all()).doesNotContain("geheim");
    assertThat(ran.exitCode()).isEqualTo(ExitCodes.UNREACHABLE);
  }

  @Test
  void deleteAll_keyPrefixMistakenForACacheName_isRejectedListingTheKeys() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Paddock paddock = connect(server.uri())) {
      String at = "--redis=" + server.uri();
      Cache<String, String> posts = posts(paddock);
      posts.put("1", "one");
      Ran ran = cache("invalidate", "shop", "--all", "--delete", "--yes", at);
      assertThat(posts.getIfPresent("1")).isEqualTo("one");
      assertThat(ran.err()).contains("1 value (shop:posts:1)", "--prefix shop:");
      assertThat(ran.exitCode()).isEqualTo(ExitCodes.USAGE);
      assertThat(cache("invalidate", "posts", "--prefix=shop:", "--all", "--delete", at).err())
          .contains("Delete 1 value (shop:posts:1)");
      assertThat(
              invalidate("shop", "--all", "--delete", "--yes", "--keys-with-colons", at).deleted())
          .isEqualTo(1);
    }
  }

  @Test
  void invalidate_keyNotWrittenByPaddock_requiresConfirmation() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      String at = "--redis=" + server.uri();
      server.console().command("SET", "session:1", "theirs");
      server.console().command("HSET", "session:2", "user", "bob");
      for (String key : new String[] {"1", "2"}) {
        assertThat(cache("invalidate", "session", key, at).exitCode()).isEqualTo(ExitCodes.USAGE);
        assertThat(cache("invalidate", "session", key, "--stale", at).exitCode())
            .isEqualTo(ExitCodes.USAGE);
        assertThat(server.console().text("TYPE", "session:" + key)).isNotEqualTo("none");
        assertThat(cache("invalidate", "session", key, "--yes", at).exitCode()).isZero();
        assertThat(server.console().text("TYPE", "session:" + key)).isEqualTo("none");
      }
    }
  }

  @Test
  void invalidate_withThePrefixForgotten_findsNothing() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Paddock paddock = connect(server.uri())) {
      String at = "--redis=" + server.uri();
      posts(paddock).put("1", "one");
      Ran ran = cache("invalidate", "posts", "1", "--json", at);
      assertThat(ran.out()).contains("NOTHING_STORED", "add --prefix shop:");
      assertThat(ran.exitCode()).isEqualTo(ExitCodes.NEGATIVE_RESULT);
    }
  }

  @Test
  void show_valueOfAClearedCacheWithoutTags_warnsThatItMayStillBeServed() {
    try (RedisServerProcess server = RedisServerProcess.start();
        Paddock paddock = connect(server.uri())) {
      String at = "--redis=" + server.uri();
      posts(paddock).put("1", "one");
      assertThat(cache("invalidate", "posts", "--prefix=shop:", "--all", "--yes", at).exitCode())
          .isZero();
      assertThat(show(server, "1", "--json").out())
          .contains("if the cache uses tagLag", "\"outdatedBy\":[]", "\"cleared\":true");
    }
  }

  @Test
  void invalidate_withoutScanPermission_reportsThatKeysCouldNotBeScanned() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      server.console().command("ACL", "SETUSER", "default", "-scan");
      assertThat(invalidate("posts", "--tag=news", "--redis=" + server.uri()).text())
          .contains("could not be scanned", "NOPERM")
          .doesNotContain("none of the scanned values");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"watch posts", "watch posts 1"})
  void watch_duringARedisOutage_reportsItAndContinues(String words) throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      StringWriter said = new StringWriter();
      CommandLine command =
          new CommandLine(new CacheCommand())
              .setOut(new PrintWriter(said))
              .setErr(new PrintWriter(said));
      Thread watching =
          new Thread(() -> command.execute((words + " --redis=" + server.uri()).split(" ", -1)));
      watching.start();
      try {
        await().atMost(LIMIT).until(said::toString, text -> text.contains("  now  "));
        server.kill();
        await().atMost(LIMIT).until(said::toString, text -> text.contains("  outage  "));
        server.restart();
        await().atMost(LIMIT).until(said::toString, text -> text.contains("answers again"));
      } finally {
        watching.interrupt();
        watching.join(LIMIT.toMillis());
      }
    }
  }

  @Test
  void invalidate_withAnOverlongKey_isAUsageError() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Ran ran =
          Ran.run(
              new CacheCommand(),
              "invalidate",
              "posts",
              "k".repeat(70_000),
              "--redis=" + redis.uri());
      assertThat(ran.err()).contains("KEY: ", "the limit is 65536");
      assertThat(ran.exitCode()).isEqualTo(ExitCodes.USAGE);
    }
  }
}
