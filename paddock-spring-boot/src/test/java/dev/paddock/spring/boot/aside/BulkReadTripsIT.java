/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.aside;

import static dev.paddock.spring.boot.aside.Pages.keys;
import static dev.paddock.spring.boot.aside.Pages.rows;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.aside.Pages.Kind;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.redis.dispatch.CommandPools;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.io.Serializable;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;

/** Tests that the commands of a page travel together, without a thread for each key. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class BulkReadTripsIT {
  private static final List<String> PAGE = keys(0, 50);
  private static final int ROW_BYTES = 2_000;
  private static final String JEDIS = "spring.data.redis.client-type=jedis";

  private final AtomicInteger startedFills = new AtomicInteger();

  /** A value that is serialized when its fill starts. */
  private record Row(AtomicInteger serializations) implements Serializable {
    private Object writeReplace() {
      serializations.incrementAndGet();
      return "x".repeat(ROW_BYTES);
    }
  }

  private static CacheAside<String, Object> aside(Instance app, Kind kind) {
    CacheAsideFactory asides = app.context.getBean(CacheAsideFactory.class);
    if (kind.isSpringCache()) {
      return asides.create(app.cache("books"));
    }
    RedisTemplate<String, Object> template = new RedisTemplate<>();
    template.setConnectionFactory(app.context.getBean(RedisConnectionFactory.class));
    template.setKeySerializer(RedisSerializer.string());
    template.afterPropertiesSet();
    return asides.create("rows", template);
  }

  /** Starts a page of evicted keys, whose loader makes Redis hold back the fills. */
  private CompletableFuture<Map<String, Row>> readPageWithPausedFills(
      RedisServerProcess server, Instance app, Kind kind) {
    CacheAside<String, Object> aside = aside(app, kind);
    // Let Redis learn the scripts, which it could not do during the pause.
    aside.getAll(List.of("a", "b"), new Pages());
    aside.deleteAll(PAGE);
    app.awaitIdle();
    return later(() ->
        aside.getAll(
            PAGE,
            missing -> {
              server.console().command("CLIENT", "PAUSE", "100000", "WRITE");
              return missing.stream().collect(toMap(key -> key, _ -> new Row(startedFills)));
            }));
  }

  private static long unprocessedBytes(RedisServerProcess server) {
    return Pattern.compile(" qbuf=(\\d+)")
        .matcher(server.console().text("CLIENT", "LIST"))
        .results()
        .mapToLong(size -> Long.parseLong(size.group(1)))
        .sum();
  }

  private static void assertStoresPageAfterThePause(
      RedisServerProcess server, Kind kind, CompletableFuture<Map<String, Row>> page) {
    assertThat(page).isNotDone();
    server.console().command("CLIENT", "UNPAUSE");

    assertThat(page.join()).hasSameSizeAs(PAGE);
    assertThat(PAGE).allMatch(key -> server.console().command("GET", kind.redisKey(key)) != null);
  }

  @ParameterizedTest
  @EnumSource(names = {"CACHE", "TEMPLATE"})
  void getAll_withLettuce_sendsAllFillsBeforeTheFirstReply(Kind kind) {
    // Without a cache manager, Paddock sends a template's single commands on a blocking connection.
    String manager = kind.isSpringCache() ? Instance.ADOPTED : "spring.cache.type=none";
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app = new Instance(server.port(), manager)) {
      var page = readPageWithPausedFills(server, app, kind);

      // Redis has taken the first fill out of its buffer.
      Instance.eventually(() -> unprocessedBytes(server) >= (PAGE.size() - 1L) * ROW_BYTES);

      assertStoresPageAfterThePause(server, kind, page);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"CACHE", "TEMPLATE"})
  void getAll_withJedis_startsNoMoreFillsThanItHasThreads(Kind kind) {
    try (RedisServerProcess server = RedisServerProcess.start();
        Instance app = new Instance(server.port(), Instance.ADOPTED, JEDIS)) {
      var page = readPageWithPausedFills(server, app, kind);

      Instance.eventually(
          () -> server.console().text("INFO", "clients").contains("blocked_clients:8"));
      Instance.eventually(() -> startedFills.get() >= CommandPools.THREADS_PER_POOL);
      assertThat(startedFills).hasValue(CommandPools.THREADS_PER_POOL);

      assertStoresPageAfterThePause(server, kind, page);
    }
  }

  @Test
  void getAll_onAJedisCluster_startsNoThreadsAndFollowsAMovedSlot() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start();
        Instance app =
            new Instance(
                cluster.masters().getFirst().port(),
                Instance.ADOPTED,
                JEDIS,
                "spring.data.redis.cluster.nodes=127.0.0.1:"
                    + cluster.masters().getFirst().port())) {
      ThreadMXBean threads = ManagementFactory.getThreadMXBean();
      List<String> page = keys(0, 200);
      for (Kind kind : List.of(Kind.CACHE, Kind.TEMPLATE)) {
        CacheAside<String, String> aside = kind.on(app);
        Pages loader = new Pages();
        aside.getAll(page, loader);
        app.awaitIdle();

        long before = threads.getTotalStartedThreadCount();
        assertThat(aside.getAll(page, loader)).containsExactlyEntriesOf(rows(page));
        assertThat(threads.getTotalStartedThreadCount() - before).isLessThan(page.size() / 4);

        int slot = RedisClusterProcess.slotOf(kind.redisKey("k7").getBytes(UTF_8));
        cluster.migrate(slot, cluster.otherMaster(slot)).run();
        assertThat(aside.getAll(page, loader)).containsExactlyEntriesOf(rows(page));
        assertThat(loader.calls).containsExactly(page);
      }
    }
  }
}
