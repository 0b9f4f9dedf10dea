/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.redis.lettuce.internal.client.LettuceTransports.open;
import static dev.paddock.testkit.internal.TransportTesting.awaitFailure;
import static dev.paddock.testkit.internal.TransportTesting.bytes;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static dev.paddock.testkit.internal.TransportTesting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.paddock.Cache;
import dev.paddock.CacheEvent;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests servers that reject commands. A rejection counts as an error rather than a miss, and
 * callers fall back to the loader.
 */
@Tag("ci")
final class ServerStatesIT {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final ConcurrentLinkedQueue<CacheEvent> events = new ConcurrentLinkedQueue<>();
  private final AtomicInteger loads = new AtomicInteger();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private RedisServerProcess server;
  private Paddock paddock;
  private Cache<String, String> cache;

  @BeforeEach
  void start() {
    server = RedisServerProcess.start("--enable-debug-command", "yes");
    paddock =
        Paddock.newBuilder()
            .store(server.uri())
            .connectTimeout(PATIENCE)
            .commandTimeout(Duration.ofSeconds(30))
            .listener(events::add)
            .build();
    cache = paddock.<String, String>cache("c", Codecs.string()).maxWait(PATIENCE).build();
    assertThat(load("known")).isEqualTo("known 1");
    events.clear();
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    paddock.close();
    server.close();
  }

  private String load(String key) {
    return String.valueOf(cache.get(key, k -> k + " " + loads.incrementAndGet()));
  }

  private boolean says(String error) {
    try (RedisCommands probe = server.connect()) {
      probe.command("GET", "c:known");
      return false;
    } catch (RedisReplyException e) {
      return String.valueOf(e.getMessage()).startsWith(error);
    }
  }

  /** Checks the cache's behavior while the server rejects every command with the given error. */
  private void refusing(String error) throws Exception {
    int before = loads.get();
    List<Future<String>> answers = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      answers.add(threads.submit(() -> load("known")));
    }
    for (Future<String> answer : answers) {
      assertThat(answer.get(60, TimeUnit.SECONDS)).startsWith("known ");
    }
    // Each of the five callers loads at most once, and the errors are not reported as misses.
    assertThat(loads.get() - before).isBetween(1, 5);
    assertThat(events)
        .filteredOn(CacheEvent.StoreFailed.class::isInstance)
        .isNotEmpty()
        .allSatisfy(event ->
            assertThat(((CacheEvent.StoreFailed) event).error())
                .hasMessageContaining(error)
                .matches(thrown -> !thrown.mayHaveHappened()));
    assertThat(events).noneMatch(CacheEvent.Miss.class::isInstance);
    assertThatExceptionOfType(StoreException.class)
        .isThrownBy(() -> cache.invalidate("changed"))
        .withMessageContaining(error)
        .matches(thrown -> !thrown.mayHaveHappened());
    assertThatExceptionOfType(StoreException.class)
        .isThrownBy(() -> cache.lookup("known"))
        .withMessageContaining(error);
  }

  private void healed() {
    waitUntil(() -> events.stream().anyMatch(CacheEvent.InvalidationReplayed.class::isInstance));
    waitUntil(() -> "known 1".equals(cache.getIfPresent("known")));
    int before = loads.get();
    assertThat(load("known")).isEqualTo("known 1");
    assertThat(loads).hasValue(before);
    String fresh = load("fresh");
    assertThat(load("fresh")).isEqualTo(fresh);
  }

  @Test
  void busyErrorFromALongScript_isReportedAsAStoreFailure_andCachingResumesAfterwards()
      throws Exception {
    server.console().command("CONFIG", "SET", "busy-reply-threshold", "20");
    RedisCommands looping = server.connect();
    Future<?> loop = threads.submit(() -> looping.command("EVAL", "while true do end", "0"));
    waitUntil(() -> says("BUSY"));
    try {
      refusing("BUSY");
    } finally {
      try (RedisCommands killer = server.connect()) {
        killer.command("SCRIPT", "KILL");
      }
    }
    assertThat(loop).failsWithin(Duration.ofSeconds(30));
    looping.close();
    healed();
  }

  @Test
  void loadingError_isNotTreatedAsAMiss_andRecovers() throws Exception {
    server.console().command("DEBUG", "POPULATE", "30000");
    server.console().command("CONFIG", "SET", "loading-process-events-interval-bytes", "1024");
    server.console().command("CONFIG", "SET", "key-load-delay", "1000");
    RedisCommands reloading = server.connect();
    Future<?> reload = threads.submit(() -> reloading.command("DEBUG", "RELOAD"));
    waitUntil(() -> says("LOADING"));
    refusing("LOADING");
    server.console().command("CONFIG", "SET", "key-load-delay", "0");
    assertThat(reload).succeedsWithin(Duration.ofSeconds(60));
    reloading.close();
    healed();
  }

  private static Cache<String, String> clearable(Paddock process) {
    return process
        .<String, String>cache("clearable", Codecs.string())
        .tagLag(Duration.ZERO)
        .build();
  }

  @ParameterizedTest
  @ValueSource(strings = {"CONFIG SET maxmemory 1", "ACL SETUSER default -pexpire"})
  void clear_outOfMemoryOrWithoutPexpire_reachesOtherProcesses(String fault) {
    try (Paddock other =
        Paddock.newBuilder().store(server.uri()).connectTimeout(PATIENCE).build()) {
      Cache<String, String> reader = clearable(other);
      reader.put("k", "old");
      assertThat(reader.getIfPresent("k")).isEqualTo("old");
      server.console().command((Object[]) fault.split(" ", -1));

      clearable(paddock).clear();

      assertThat(reader.lookup("k").value()).isNull();
    }
  }

  @Test
  void invalidateTag_outOfMemory_isRefusedAndAddsNoKey() {
    Cache<String, String> tagged = clearable(paddock);
    server.console().command("CONFIG", "SET", "maxmemory", "1");

    assertThatExceptionOfType(StoreException.class)
        .isThrownBy(() -> tagged.invalidateTag("red"))
        .withMessageContaining("OOM");
    assertThat((List<?>) server.console().command("KEYS", "pdk:tag:*")).isEmpty();
  }

  @Test
  void primaryDemotedToReplica_hitsStillWork_andMissesLoadLocally() throws Exception {
    server.console().command("REPLICAOF", "127.0.0.1", "1");
    assertThat(load("known")).isEqualTo("known 1");
    assertThat(load("other")).isEqualTo("other 2");
    assertThatExceptionOfType(StoreException.class)
        .isThrownBy(() -> cache.invalidate("changed"))
        .withMessageContaining("READONLY")
        .matches(thrown -> !thrown.mayHaveHappened());
    assertThat(events)
        .filteredOn(CacheEvent.StoreFailed.class::isInstance)
        .isNotEmpty()
        .allSatisfy(event ->
            assertThat(((CacheEvent.StoreFailed) event).error()).hasMessageContaining("READONLY"));
    server.console().command("REPLICAOF", "NO", "ONE");
    healed();
  }

  @Test
  void primaryDemotedToReplica_onASharedClient_reconnectsPaddocksConnectionButNotOthers()
      throws Exception {
    RealTimeEnvironment environment = RealTimeEnvironment.create();
    RedisClient client = RedisClient.create();
    LettuceTransport transport =
        open(LettuceRedis.using(client, RedisURI.create(server.uri())), environment);
    var others = client.connect(RedisURI.create(server.uri()));
    try {
      long id = others.sync().clientId();
      byte[] key = bytes("k");
      Object node = transport.nodeOf(key);
      server.console().command("REPLICAOF", "127.0.0.1", "1");
      byte[] write = bytes("redis.call('SET', KEYS[1], '1') return {}");
      assertThat(awaitFailure(transport.eval(write, new byte[][] {key}, new byte[0][])))
          .hasMessageContaining("READONLY");

      waitUntil(() -> !transport.nodeOf(key).equals(node));
      server.console().command("REPLICAOF", "NO", "ONE");
      assertThat(get(transport.eval(write, new byte[][] {key}, new byte[0][]))).isEmpty();
      // The application's own connection must not have been reconnected.
      assertThat(others.sync().clientId()).isEqualTo(id);
    } finally {
      transport.close();
      client.shutdown(0, 2, TimeUnit.SECONDS);
      environment.close();
    }
  }
}
