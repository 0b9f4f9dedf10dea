/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.Paddock;
import dev.paddock.redis.FencedWrite;
import dev.paddock.redis.jedis.JedisRedis;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the ACL in docs/operations/redis.md with a Lettuce and a Jedis process on one deployment.
 */
final class RedisAclIT {
  private static final Path PAGE = Path.of("../../docs/operations/redis.md");
  private static final Duration LONG = Duration.ofMinutes(1);

  @Test
  void documentedAcl_onAStandaloneServer_isSufficient() throws IOException {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      check(List.of(server), server.uri() + "/2", "database");
    }
  }

  @Test
  @Tag("ci")
  void documentedAcl_onACluster_isSufficient() throws IOException {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      check(cluster.nodes(), cluster.uri(), "cluster");
    }
  }

  @Test
  @Tag("full")
  void documentedAcl_withSentinel_isSufficient() throws IOException {
    try (SentinelGroup group = SentinelGroup.start()) {
      check(group.servers(), group.uri(), "sentinel");
    }
  }

  @Test
  void documentedAcl_forFencedWrites_isSufficient() throws IOException {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      grant(server, "fences");
      FencedWrite write =
          FencedWrite.set(
              "shop:stock".getBytes(UTF_8), "7".getBytes(UTF_8), LONG, 1, "a".repeat(32));
      List<Object> words = new ArrayList<>(List.of("EVAL", write.script(), write.keys().length));
      words.addAll(List.of(write.keys()));
      words.addAll(List.of(write.args()));
      server.console().command("AUTH", "app", "pw");
      server.console().command(words.toArray());

      assertThat(server.console().text("GET", "shop:stock")).isEqualTo("7");
    }
  }

  private static void check(List<RedisServerProcess> nodes, String anonymous, String topology)
      throws IOException {
    String uri = anonymous.replace("//", "//app:pw@");
    for (RedisServerProcess node : nodes) {
      grant(node, "cache|near-cache|tags|" + topology);
    }
    try (Paddock lettuce =
            Paddock.newBuilder()
                .store(LettuceRedis.connect(uri))
                .connectTimeout(LONG)
                .commandTimeout(LONG)
                .build();
        Paddock jedis =
            Paddock.newBuilder()
                .store(JedisRedis.connect(uri))
                .connectTimeout(LONG)
                .commandTimeout(LONG)
                .build()) {
      useCaches(cache(lettuce, "a"), cache(jedis, "a"), nodes);
      useCaches(cache(jedis, "b"), cache(lettuce, "b"), nodes);
    }
    for (RedisServerProcess node : nodes) {
      grant(node, "leases|" + topology);
    }
    try (LeaseLock lettuce =
            LeaseLock.newBuilder()
                .store(LettuceRedis.leases(uri))
                .connectTimeout(LONG)
                .commandTimeout(LONG)
                .build();
        LeaseLock jedis =
            LeaseLock.newBuilder()
                .store(JedisRedis.connect(uri).leases())
                .connectTimeout(LONG)
                .commandTimeout(LONG)
                .build()) {
      useLocks("a", lettuce, jedis, nodes);
      useLocks("b", jedis, lettuce, nodes);
    }
    nodes.forEach(RedisAclIT::assertNothingRefused);
  }

  private static Cache<String, String> cache(Paddock paddock, String name) {
    return paddock
        .cache(name, Codecs.string())
        .keyPrefix("shop:")
        .maxWait(LONG)
        .leaseTime(LONG)
        .serveStaleFor(LONG)
        .nearMaxEntries(10)
        .nearTimeToLive(Duration.ofMinutes(5))
        .tagLag(Duration.ofSeconds(1))
        .build();
  }

  private static void awaitSubscriber(List<RedisServerProcess> nodes, String channel) {
    await()
        .atMost(LONG)
        .until(() ->
            nodes.stream()
                .anyMatch(node ->
                    Stream.of("CHANNELS", "SHARDCHANNELS")
                        .anyMatch(kind ->
                            !List.of().equals(node.console().command("PUBSUB", kind, channel)))));
  }

  private static void useCaches(
      Cache<String, String> writer, Cache<String, String> reader, List<RedisServerProcess> nodes) {
    AtomicReference<CompletableFuture<String>> waiter = new AtomicReference<>();
    writer.get(
        "k",
        (key, context) -> {
          context.tags("news");
          waiter.set(CompletableFuture.supplyAsync(() -> reader.get(key, _ -> "second load")));
          awaitSubscriber(nodes, "pdk:{*}:shop:" + writer.name() + ":k");
          return "loaded";
        });
    assertThat(waiter.get().join()).isEqualTo("loaded");
    assertThat(writer.getAll(List.of("x", "y"), (keys, context) -> Map.of("x", "1", "y", "2")))
        .hasSize(2);
    assertThat(reader.get("x", key -> "second load")).isEqualTo("1");

    writer.put("x", "put");
    await().atMost(LONG).until(() -> "put".equals(reader.get("x", key -> "second load")));
    writer.expire("x");
    writer.invalidate("x");
    writer.invalidateTag("news");
    await().atMost(LONG).until(() -> reader.getIfPresent("k") == null);
    writer.clear();
    await().atMost(LONG).until(() -> reader.getIfPresent("y") == null);
  }

  private static void useLocks(
      String name, LeaseLock first, LeaseLock second, List<RedisServerProcess> nodes) {
    LeaseOptions options = LeaseOptions.defaults().leaseTime(LONG).waitTime(LONG);
    Lease held = first.tryAcquire(name, options).orElseThrow();
    var waiter = second.tryAcquireAsync(name, options);
    awaitSubscriber(nodes, "pdk:lease:{*}:" + name);

    assertThat(held.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
    assertThat(held.release()).isEqualTo(LeaseOutcome.RELEASED);
    assertThat(waiter.join().orElseThrow().release()).isEqualTo(LeaseOutcome.RELEASED);
  }

  /** Creates a user with the rules that the page lists for some features. */
  private static void grant(RedisServerProcess server, String features) throws IOException {
    String line =
        Files.readAllLines(PAGE).stream()
            .filter(row -> row.matches("\\| (common|" + features + ") .*"))
            .map(row ->
                row.replaceFirst(".*`(.+)` \\|", "$1")
                    .replace("\\|", "|")
                    .replace("PREFIX", "shop:"))
            .collect(Collectors.joining(" ", "ACL SETUSER app reset on >pw resetchannels ", ""));
    server.console().command((Object[]) line.split(" ", -1));
  }

  private static void assertNothingRefused(RedisServerProcess server) {
    assertThat((List<?>) server.console().command("ACL", "LOG", 100))
        .map(entry -> new String((byte[]) ((List<?>) entry).get(7), UTF_8))
        .filteredOn(refused -> !refused.equals("client|setinfo"))
        .isEmpty();
  }
}
