/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static dev.paddock.clients.ClientSuite.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.CacheEvent;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how a Sentinel failover affects callers that connect with an ordinary Sentinel URI. */
@Tag("ci")
@ParameterizedClass
@EnumSource(Client.class)
final class SentinelFailoverIT {
  @Parameter Client client;

  private static final int MEMBERS = 2;
  private static final int CALLERS = 10;

  /** Longer than a failover on a slow machine takes. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final List<Member> members = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private SentinelGroup group;

  /**
   * A Paddock with its own connections and leases, which looks like a separate process to Redis.
   */
  private final class Member {
    final ConcurrentLinkedQueue<CacheEvent> events = new ConcurrentLinkedQueue<>();
    final AtomicInteger running = new AtomicInteger();
    final AtomicInteger mostAtOnce = new AtomicInteger();
    final Paddock paddock;
    final Cache<String, String> cache;

    Member(String uri) {
      paddock = Paddock.newBuilder().store(client.store(uri)).listener(events::add).build();
      cache =
          paddock
              .<String, String>cache("posts", Codecs.string())
              .timeToLive(Duration.ofHours(1))
              .maxWait(PATIENCE)
              .maxLoadTime(PATIENCE)
              .build();
    }

    void enter() {
      mostAtOnce.accumulateAndGet(running.incrementAndGet(), Math::max);
    }

    void exit() {
      running.decrementAndGet();
    }

    long failures() {
      return events.stream().filter(CacheEvent.StoreFailed.class::isInstance).count();
    }
  }

  @BeforeEach
  void start() {
    group = SentinelGroup.start(Duration.ofSeconds(2));
    for (int i = 0; i < MEMBERS; i++) {
      members.add(new Member(group.uri()));
    }
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    members.forEach(each -> each.paddock.close());
    group.close();
  }

  @Test
  void primaryKilled_duringALoad_answersAllCallersAndRecovers() throws Exception {
    failover_inMidLoad(group::killPrimary);
  }

  @Test
  void manualFailover_duringALoad_answersAllCallersAndRecovers() throws Exception {
    failover_inMidLoad(group::failover);
  }

  private void failover_inMidLoad(Supplier<RedisServerProcess> fault) throws Exception {
    AtomicInteger loads = new AtomicInteger();
    CountDownLatch loading = new CountDownLatch(1);
    CountDownLatch release = new CountDownLatch(1);
    List<Future<String>> answers = new ArrayList<>();
    for (int caller = 0; caller < CALLERS; caller++) {
      for (Member member : members) {
        answers.add(
            threads.submit(() ->
                member.cache.get(
                    "k",
                    key -> {
                      loads.incrementAndGet();
                      member.enter();
                      loading.countDown();
                      release.await();
                      member.exit();
                      return "loaded";
                    })));
      }
    }
    assertThat(loading.await(30, TimeUnit.SECONDS)).isTrue();

    RedisServerProcess old = fault.get();
    group.awaitNewPrimary(old);
    release.countDown();

    for (Future<String> answer : answers) {
      assertThat(answer.get(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isEqualTo("loaded");
    }
    // Each process runs one load at a time. A caller cannot share an earlier load that could not be
    // stored, since the key may have been invalidated meanwhile. Each caller loads at most once.
    assertThat(members).allMatch(each -> each.mostAtOnce.get() <= 1);
    assertThat(loads).hasValueBetween(1, MEMBERS * CALLERS);
    int loaded = loads.get();

    healed();
    // Allow one more load, because the failover may have lost the stored value.
    for (Member member : members) {
      assertThat(member.cache.get("k", key -> "load " + loads.incrementAndGet())).isNotNull();
    }
    assertThat(loads).hasValueBetween(loaded, loaded + 1);
    int before = loads.get();
    for (int i = 0; i < 20; i++) {
      for (Member member : members) {
        member.cache.get("k", key -> "load " + loads.incrementAndGet());
      }
    }
    assertThat(loads).hasValue(before);
  }

  /**
   * Waits until a value that one process loads reaches the new primary and is a hit in the others.
   * After a failover by command, the old primary still takes writes for a while, and loses them.
   */
  private void healed() {
    AtomicInteger round = new AtomicInteger();
    until(() -> {
      String key = "healed-" + round.incrementAndGet();
      String value = members.get(0).cache.get(key, k -> "new");
      return "new".equals(value)
          && Long.valueOf(1).equals(group.primary().console().command("EXISTS", "posts:" + key))
          && members.stream().allMatch(each -> "new".equals(each.cache.getIfPresent(key)));
    });
  }

  @Test
  void primaryKilledDuringContinuousReads_noReadFails_andLoadsStopAfterTheFailover()
      throws Exception {
    int keys = 20;
    AtomicInteger loads = new AtomicInteger();
    AtomicBoolean stop = new AtomicBoolean();
    Function<String, String> source =
        key -> {
          loads.incrementAndGet();
          return "of " + key;
        };
    for (int i = 0; i < keys; i++) {
      members.get(0).cache.get("k" + i, source::apply);
    }
    assertThat(loads).hasValue(keys);
    group.awaitSync();
    List<CompletableFuture<Integer>> readers = new ArrayList<>();
    for (int reader = 0; reader < 4; reader++) {
      Member member = members.get(reader % MEMBERS);
      readers.add(
          CompletableFuture.supplyAsync(
              () -> {
                int reads = 0;
                while (!stop.get()) {
                  String key = "k" + reads++ % keys;
                  assertThat(member.cache.get(key, source::apply)).isEqualTo("of " + key);
                }
                return reads;
              },
              threads));
    }
    RedisServerProcess old = group.killPrimary();
    until(() -> members.stream().allMatch(each -> each.failures() > 0));
    group.awaitNewPrimary(old);
    healed();
    // All values were replicated, so every read from here on is a hit.
    int loaded = loads.get();
    for (Member member : members) {
      for (int i = 0; i < keys; i++) {
        assertThat(member.cache.getIfPresent("k" + i)).isEqualTo("of k" + i);
      }
    }
    stop.set(true);
    for (CompletableFuture<Integer> reader : readers) {
      // Each reader thread asserts its own results.
      assertThat(reader.get(60, TimeUnit.SECONDS)).isPositive();
    }
    assertThat(loads).hasValue(loaded);
    // During the outage, reads that cannot reach Redis fall back to the loader.
    assertThat(loads.get()).isGreaterThan(keys);
  }

  @Test
  void hungPrimary_isReplaced_andClientsIgnoreItWhenItResumes() throws Exception {
    Member member = members.get(0);
    member.cache.put("k", "before");
    group.awaitSync();
    RedisServerProcess old = group.primary();
    old.pause();
    try {
      RedisServerProcess next = group.awaitNewPrimary(old);
      assertThat(next).isNotSameAs(old);
      // Only silence reveals a hung server, so clients take seconds to drop the connection.
      healed();
      member.cache.put("k", "after");
    } finally {
      old.resume();
    }
    // The old server acts as a primary until it is demoted, but no client may read from it.
    for (Member each : members) {
      assertThat(each.cache.getIfPresent("k")).isEqualTo("after");
    }
    demote(old);
    try (RedisCommands former = old.connect()) {
      assertThat(former.text("GET", "posts:k")).endsWith("after");
    }
  }

  @Test
  void oldPrimary_restartsAndAcceptsWrites_isIgnoredByClients() throws Exception {
    Member member = members.get(0);
    member.cache.put("k", "before");
    group.awaitSync();
    RedisServerProcess old = group.killPrimary();
    assertThat(group.awaitNewPrimary(old)).isNotSameAs(old);
    healed();
    old.restart();
    try (RedisCommands former = old.connect()) {
      // The old server restarts as a primary, and loses this write when it is demoted.
      assertThat(former.text("SET", "posts:k", "a write that will be lost")).isEqualTo("OK");
    }
    member.cache.invalidate("k");
    member.cache.put("k", "after");
    for (Member each : members) {
      assertThat(each.cache.getIfPresent("k")).isEqualTo("after");
    }
    demote(old);
    try (RedisCommands former = old.connect()) {
      assertThat(former.text("GET", "posts:k")).endsWith("after");
    }
    for (Member each : members) {
      assertThat(each.cache.getIfPresent("k")).isEqualTo("after");
    }
  }

  /** Demotes the old primary now, which the Sentinels would do after ten seconds or more. */
  private void demote(RedisServerProcess old) {
    try (RedisCommands former = old.connect()) {
      former.command("REPLICAOF", "127.0.0.1", group.primary().port());
    }
    group.awaitSync();
  }
}
