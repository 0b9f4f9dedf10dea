/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.entry;

import dev.paddock.CacheAside;
import dev.paddock.CacheAsideBuilder;
import dev.paddock.CacheEvent;
import dev.paddock.Codec;
import dev.paddock.Codecs;
import dev.paddock.ConfirmLoads;
import dev.paddock.FillTimeoutException;
import dev.paddock.Paddock;
import dev.paddock.PaddockClosedException;
import dev.paddock.StoreException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.ValuePolicy;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import dev.paddock.testkit.internal.FaultProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests cache-aside in plain Java, alongside a Redis client that does not use Paddock. */
final class CacheAsideIT extends ClientSuite {
  private static final Duration TTL = Duration.ofMinutes(10);
  private static RedisServerProcess server;
  private static RedisCommands redis;

  private final List<CacheEvent> events = new CopyOnWriteArrayList<>();
  private final AtomicInteger loads = new AtomicInteger();
  private final CountDownLatch released = new CountDownLatch(1);

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    redis = server.console();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void empty() {
    redis.command("FLUSHALL");
  }

  private Paddock paddock(String uri) {
    return closing(
        Paddock.newBuilder()
            .store(client.store(uri))
            .connectTimeout(LIMIT)
            .commandTimeout(LIMIT)
            .listener(events::add)
            .build());
  }

  private CacheAsideBuilder<String> builder() {
    return paddock(server.uri()).cacheAside("users", Codecs.string());
  }

  private static @Nullable String stored(String key) {
    return redis.command("GET", key) instanceof byte[] value ? new String(value, UTF_8) : null;
  }

  /** Leaves out the marks of deletes, which expire within seconds. */
  private static Object keysBesidesMarks() {
    return redis.command(
        "EVAL",
        "local n = 0 for _, key in ipairs(redis.call('KEYS', '*')) do"
            + " if redis.call('GET', key) ~= 'E' then n = n + 1 end end return n",
        "0");
  }

  private <T> @Nullable T held(@Nullable T result) throws InterruptedException {
    loads.incrementAndGet();
    released.await();
    return result;
  }

  /**
   * Wraps a loader in a shared lambda, so that Paddock sees all wrapped loaders as the same one.
   * Paddock lets a caller with a different loader wait only a second, because that call might be
   * nested inside the load it waits for.
   */
  private static <E extends Exception> CacheAside.ValueLoader<String, E> alike(
      CacheAside.ValueLoader<String, E> loader) {
    return () -> loader.load();
  }

  /** A call that runs on its own thread. Its result is the returned value or the exception. */
  private record Call(Thread thread, CompletableFuture<@Nullable Object> result) {
    static Call start(Callable<@Nullable Object> call) {
      CompletableFuture<@Nullable Object> result = new CompletableFuture<>();
      Thread thread =
          new Thread(() -> {
            Throwable thrown = catchThrowable(() -> result.complete(call.call()));
            result.complete(thrown);
          });
      thread.setDaemon(true);
      thread.start();
      return new Call(thread, result);
    }

    Call claimed() {
      until(() ->
          thread.getState() == Thread.State.WAITING
              && Arrays.stream(thread.getStackTrace())
                  .anyMatch(frame -> frame.getMethodName().equals("loadOrWait")));
      return this;
    }

    @Nullable Object join() {
      return result.join();
    }
  }

  private Call loading(Callable<@Nullable Object> call) {
    Call started = Call.start(call);
    until(() -> loads.get() == 1);
    return started;
  }

  @Test
  void storedKeysValuesAndTtls_matchHandWrittenCacheAsideCode() {
    CacheAside<String, String> aside = builder().build();
    redis.command("SET", "user:1", "theirs");

    assertThat(aside.get("user:1", TTL, () -> "loaded")).isEqualTo("theirs");
    assertThat(aside.get("user:ü", TTL, () -> "loaded")).isEqualTo("loaded");
    assertThat(aside.get("user:3", () -> "")).isEmpty();
    assertThat(aside.get("user:3", () -> "again")).isEmpty();
    aside.put("user:4", "put", TTL);
    aside.put("user:5", "put");

    assertThat(List.of("user:ü", "user:3", "user:4"))
        .map(CacheAsideIT::stored)
        .containsExactly("loaded", "", "put");
    assertThat(List.of("user:ü", "user:4"))
        .allSatisfy(
            key -> assertThat((Long) redis.command("PTTL", key)).isBetween(570_000L, 600_000L));
    assertThat(List.of("user:1", "user:3", "user:5"))
        .map(key -> redis.command("PTTL", key))
        .containsOnly(-1L);
    aside.delete("user:1");
    assertThat(keysBesidesMarks()).as("four values and two receipts").isEqualTo(6L);
    assertThat(events).filteredOn(CacheEvent.Hit.class::isInstance).hasSize(2);
  }

  @Test
  void getAll_loadsOnlyTheKeysThatNobodyElseIsLoading() {
    CacheAside<String, String> aside = builder().build();
    CacheAside<String, String> other = builder().build();
    redis.command("SET", "a", "theirs");
    Call single = loading(() -> other.get("b", TTL, () -> held("single")));

    Map<String, String> page =
        aside.getAll(
            List.of("d", "c", "b", "a", "d"),
            TTL,
            missing -> {
              assertThat(missing).containsExactlyInAnyOrder("c", "d");
              released.countDown();
              return Map.of("d", "loaded", "e", "not asked for");
            });

    assertThat(page)
        .containsExactly(entry("d", "loaded"), entry("b", "single"), entry("a", "theirs"));
    assertThat(single.join()).isEqualTo("single");
    assertThat(List.of("c", "d", "e"))
        .map(CacheAsideIT::stored)
        .containsExactly(null, "loaded", null);
    assertThat((Long) redis.command("PTTL", "d")).isBetween(570_000L, 600_000L);
  }

  @Test
  void getAll_keyOfAnotherType_throwsWithAndWithoutMget() {
    CacheAside<String, String> aside = builder().build();
    redis.command("SET", "a", "theirs");
    redis.command("HSET", "hash", "field", "value");

    try {
      for (String rule : List.of("+mget", "-mget")) {
        redis.command("ACL", "SETUSER", "default", rule);
        assertThat(aside.getAll(List.of("a", "b"), _ -> Map.of("b", "loaded"))).hasSize(2);
        assertThatThrownBy(() -> aside.getAll(List.of("a", "hash"), _ -> Map.of()))
            .isInstanceOf(IllegalStateException.class)
            .hasMessageContaining("WRONGTYPE");
      }
    } finally {
      redis.command("ACL", "SETUSER", "default", "+@all");
    }
  }

  @Test
  void getAll_whileRedisIsDown_returnsTheLoadedValues() {
    try (RedisServerProcess dying = RedisServerProcess.start()) {
      CacheAside<String, String> aside =
          paddock(client.store(dying.uri()), Duration.ofMillis(200))
              .cacheAside("users", Codecs.string())
              .build();
      dying.kill();

      Map<String, String> rows = Map.of("a", "one", "b", "two");
      assertThat(aside.getAll(rows.keySet(), _ -> rows)).isEqualTo(rows);
    }
  }

  @Test
  void concurrentMisses_loadOnce_andEachCallerGetsItsOwnCopy() {
    List<CacheAside<String, byte[]>> fleet =
        List.of(
            paddock(server.uri()).cacheAside("a", Codecs.bytes()).build(),
            paddock(server.uri()).cacheAside("b", Codecs.bytes()).build());
    List<Call> calls = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      CacheAside<String, byte[]> aside = fleet.get(i % 2);
      Callable<@Nullable Object> get = () -> aside.get("k", TTL, () -> held(bytes("one")));
      calls.add(i == 0 ? loading(get) : Call.start(get).claimed());
    }
    released.countDown();

    List<byte[]> results = calls.stream().map(call -> (byte[]) call.join()).toList();
    assertThat(results).containsOnly(bytes("one"));
    assertThat(results.stream().distinct()).hasSize(5);
    assertThat(loads).hasValue(1);
  }

  @ParameterizedTest
  @CsvSource({",true,new", "AUTO,false,old", "ALWAYS,false,new", "NEVER,true,old"})
  void get_afterExternalDeleteDuringALoad_getsNewValueOnlyWithConfirmLoads(
      @Nullable ConfirmLoads setting, boolean wasCached, String expected) {
    CacheAside<String, String> aside =
        (setting == null ? builder() : builder().confirmLoads(setting)).build();
    if (wasCached) {
      aside.get("k", TTL, () -> "first");
      redis.command("DEL", "k");
    }
    Call older = loading(() -> aside.get("k", TTL, alike(() -> held("old"))));
    redis.command("DEL", "k");
    Call newer = Call.start(() -> aside.get("k", TTL, alike(() -> "new"))).claimed();
    released.countDown();

    assertThat(List.of(older, newer)).map(Call::join).containsExactly("old", expected);
    assertThat(stored("k")).isEqualTo(expected);
  }

  @Test
  void builder_confirmLoadsOptionSetTwice_throwsIllegalStateException() {
    CacheAsideBuilder<String> builder = builder().confirmLoads(ConfirmLoads.NEVER);

    assertThat(catchThrowable(() -> builder.confirmLoads(ConfirmLoads.AUTO)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("confirmLoads was set to NEVER");
  }

  @Test
  void deleteOrWrite_duringALoad_preventsStoringTheLoadedValue() {
    CacheAside<String, String> aside = builder().build();
    CacheAside<String, String> other = builder().build();

    assertThat(aside.get("deleted", TTL, () -> after(() -> other.delete("deleted"))))
        .isEqualTo("old");
    aside.get("put", TTL, () -> after(() -> other.put("put", "new", TTL)));
    aside.get("set", TTL, () -> after(() -> redis.command("SET", "set", "new")));

    assertThat(List.of("deleted", "put", "set"))
        .map(CacheAsideIT::stored)
        .containsExactly(null, "new", "new");
  }

  private static String elsewhere(Runnable change) {
    assertThat(Call.start(() -> after(change)).join()).isEqualTo("old");
    return "old";
  }

  @Test
  void valueRejectedByHitIf_isReloadedOnce_andStoredWithItsOwnTtl() {
    ValuePolicy<String> policy =
        ValuePolicy.of(String.class)
            .hitIf(minutes -> !minutes.isEmpty())
            .timeToLiveFrom(minutes -> Duration.ofMinutes(Long.parseLong(minutes)));
    List<CacheAside<String, String>> fleet = List.of(builder().build(), builder().build());
    redis.command("SET", "k", "");
    List<Call> calls = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      CacheAside<String, String> aside = fleet.get(i % 2);
      Callable<@Nullable Object> get = () -> aside.getWith("k", policy, () -> held("10"));
      calls.add(i == 0 ? loading(get) : Call.start(get).claimed());
    }
    released.countDown();

    assertThat(calls).map(Call::join).containsOnly("10");
    assertThat(loads).hasValue(1);
    assertThat((Long) redis.command("PTTL", "k")).isBetween(570_000L, 600_000L);
    assertThat(fleet.get(0).getWith("expired", policy, () -> "-1")).isEqualTo("-1");
    assertThat(stored("expired")).isNull();
  }

  @Test
  void loadedValueRejectedByHitIf_isNotStored_andEachCallerLoadsOnce() {
    ValuePolicy<String> policy = ValuePolicy.of(String.class).hitIf(text -> text.length() > 1);
    CacheAside<String, String> aside = builder().build();
    redis.command("SET", "k", "");
    Call first = loading(() -> aside.getWith("k", policy, alike(() -> held("1"))));
    Call second = Call.start(() -> aside.getWith("k", policy, alike(() -> held("2")))).claimed();
    released.countDown();

    assertThat(List.of(first, second)).map(Call::join).containsExactly("1", "2");
    assertThat(loads).hasValue(2);
    assertThat(stored("k")).isEmpty();
  }

  @Test
  void deleteAllAndDeleteMatching_deleteKeys_andDiscardTheirInFlightLoads() {
    CacheAside<String, String> aside = builder().build();
    CacheAside<String, String> other = builder().build();
    redis.command("EVAL", "for i = 1, 2500 do redis.call('SET', 'user:' .. i, 'v') end", "0");
    List.of("a*", "a1", "pdk:lease:{x}").forEach(key -> redis.command("SET", key, "v"));

    aside.get("b", TTL, () -> elsewhere(() -> other.deleteAll(List.of("a*", "b"))));
    aside.deleteAll(IntStream.rangeClosed(1, 300).mapToObj(id -> "user:" + id).toList());
    assertThat(keysBesidesMarks()).isEqualTo(2_202L);
    aside.get("user:0", TTL, () -> elsewhere(() -> other.deleteMatching("user:*")));
    aside.get("own", TTL, () -> after(() -> aside.deleteMatching("o*")));
    assertThat(List.of("a1", "own")).map(CacheAsideIT::stored).containsExactly("v", "old");
    assertThat(keysBesidesMarks()).as("three keys and a receipt").isEqualTo(4L);
    aside.deleteMatching("*");
    assertThat(stored("pdk:lease:{x}")).isEqualTo("v");
    assertThat(keysBesidesMarks()).isEqualTo(1L);
  }

  private static String after(Runnable change) {
    change.run();
    return "old";
  }

  @Test
  void loaderThatGetsPutsOrDeletesItsOwnKey_completesAndItsResultIsStored() {
    CacheAside<String, String> aside = builder().loadLimit("database", 1).build();

    assertThat(aside.get("a", TTL, () -> aside.get("a", TTL, () -> "in") + "+out"))
        .isEqualTo("in+out");
    aside.get("b", TTL, () -> after(() -> aside.delete("b")));
    aside.get("c", TTL, () -> after(() -> aside.put("c", "loading")));
    aside.get("d", TTL, () -> aside.get("e", TTL, () -> "nested"));

    assertThat(List.of("a", "b", "c", "d", "e"))
        .map(CacheAsideIT::stored)
        .containsExactly("in+out", "old", "old", "nested", "nested");
    assertThat(events).noneMatch(CacheEvent.ExtraLoad.class::isInstance);
  }

  @Test
  void nullResult_isNotStored_andWaitersLoadConcurrently() {
    CacheAside<String, String> aside = builder().build();
    Call first = loading(() -> aside.get("k", TTL, alike(() -> held(null))));
    CountDownLatch together = new CountDownLatch(4);
    List<Call> waiters = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      CacheAside.ValueLoader<String, InterruptedException> loader =
          () -> {
            together.countDown();
            together.await();
            return null;
          };
      waiters.add(Call.start(() -> aside.get("k", TTL, alike(loader))).claimed());
    }
    released.countDown();

    assertThat(first.join()).isNull();
    assertThat(waiters).map(Call::join).containsOnlyNulls();
    assertThat(events)
        .noneMatch(event ->
            event instanceof CacheEvent.ExtraLoad extra
                && extra.cause() == CacheEvent.ExtraLoad.Cause.HEDGED);
    assertThat(stored("k")).isNull();
    aside.get("k", TTL, () -> "created");
    assertThat(stored("k")).isEqualTo("created");
  }

  @Test
  void failingLoaders_giveEachCallerItsOwnException() {
    CacheAside<String, String> aside = builder().build();
    List<IOException> thrown = new ArrayList<>();
    List<Call> calls = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      IOException own = new IOException("caller " + i);
      thrown.add(own);
      Callable<@Nullable Object> get =
          () ->
              aside.get(
                  "k",
                  TTL,
                  () -> {
                    held(null);
                    throw own;
                  });
      calls.add(i == 0 ? loading(get) : Call.start(get).claimed());
    }
    released.countDown();

    assertThat(calls).map(Call::join).containsExactlyElementsOf(thrown);
    assertThat(aside.get("k", TTL, () -> "recovered")).isEqualTo("recovered");
  }

  @Test
  void interruptingOneCaller_doesNotFailOtherCallers() {
    CacheAside<String, String> aside = builder().build();
    Call leader = loading(() -> aside.get("k", TTL, alike(() -> held("first"))));
    Call leaving = Call.start(() -> aside.get("k", TTL, alike(() -> held("second")))).claimed();
    Call staying = Call.start(() -> aside.get("k", TTL, alike(() -> "third"))).claimed();

    leaving.thread.interrupt();
    assertThat(leaving.join()).isInstanceOf(InterruptedException.class);
    leader.thread.interrupt();

    assertThat(leader.join()).isInstanceOf(InterruptedException.class);
    assertThat(staying.join()).isEqualTo("third");
    assertThat(stored("k")).isEqualTo("third");
  }

  @Test
  void get_keyOfAnotherRedisType_throwsAndKeepsTheKey() {
    CacheAside<String, String> aside = builder().build();

    for (String moment : List.of("during the load", "before it")) {
      assertThatThrownBy(
              () -> aside.get("k", TTL, () -> after(() -> redis.command("RPUSH", "k", "item"))),
              moment)
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("key k holds another type");
      assertThat(redis.command("LLEN", "k")).isEqualTo(1L);
    }
  }

  @Test
  void get_undecodableValue_throwsAndKeepsTheValue() {
    Codec<Integer> numbers =
        new Codec<>() {
          @Override
          public byte[] encode(Integer value) {
            return bytes(value.toString());
          }

          @Override
          public Integer decode(byte[] payload) {
            return Integer.valueOf(new String(payload, UTF_8));
          }
        };
    CacheAside<String, Integer> aside = paddock(server.uri()).cacheAside("n", numbers).build();
    redis.command("SET", "k", "text");

    assertThatThrownBy(() -> aside.get("k", TTL, () -> 1))
        .isInstanceOf(NumberFormatException.class);
    assertThat(stored("k")).isEqualTo("text");
  }

  @Test
  void get_maxWaitOrLoadLimitExceeded_throws() {
    CacheAside<String, String> aside =
        builder().maxWait(Duration.ofMillis(50)).loadLimit("database", 1).build();
    // This instance keeps the default maxWait, so that it gets its permit even on a slow machine.
    CacheAside<String, String> patient = builder().loadLimit("database", 1).build();
    Call first = loading(() -> patient.get("k", TTL, () -> held("one")));

    assertThatThrownBy(() -> aside.get("k", TTL, () -> "two"))
        .isInstanceOf(FillTimeoutException.class)
        .hasMessageContaining(" for k, ")
        .hasMessageEndingWith("or raise maxWait.");
    assertThatThrownBy(() -> aside.get("other", TTL, () -> "two"))
        .isInstanceOf(TooManyLoadsException.class);
    released.countDown();
    assertThat(first.join()).isEqualTo("one");
  }

  /** Returns a cache-aside whose values are due for a refresh a few milliseconds after storing. */
  private CacheAside<String, String> refreshing() {
    CacheAside<String, String> aside = builder().earlyRefreshAt(0.00001).build();
    aside.get("k", TTL, () -> "old");
    return aside;
  }

  private Call refreshOf(CacheAside<String, String> aside) {
    return loading(() -> {
      String value = "old";
      while (loads.get() == 0) {
        value = aside.get("k", TTL, () -> held("new"));
      }
      return value;
    });
  }

  @Test
  void earlyRefresh_blocksOnlyTheRefreshingCaller() {
    CacheAside<String, String> aside = refreshing();
    Call refresher = refreshOf(aside);

    assertThat(aside.get("k", TTL, () -> "other")).isEqualTo("old");
    released.countDown();

    assertThat(refresher.join()).isEqualTo("new");
    assertThat(stored("k")).isEqualTo("new");
  }

  @Test
  void earlyRefresh_keyDeletedByAnotherClient_doesNotRestoreIt() {
    Call refresher = refreshOf(refreshing());

    redis.command("DEL", "k");
    released.countDown();

    refresher.join();
    assertThat(stored("k")).isNull();
  }

  @Test
  void earlyRefresh_failsOrReturnsNull_returnsTheCachedValue() {
    List<CacheAside.ValueLoader<String, IOException>> results =
        List.of(
            () -> null,
            () -> {
              throw new IOException("down");
            });
    for (CacheAside.ValueLoader<String, IOException> result : results) {
      redis.command("FLUSHALL");
      loads.set(0);
      CacheAside<String, String> aside = refreshing();
      CacheAside.ValueLoader<String, IOException> counted =
          () -> {
            loads.incrementAndGet();
            return result.load();
          };
      until(() -> {
        assertThat(aside.get("k", TTL, counted)).isEqualTo("old");
        return loads.get() > 0;
      });
      assertThat(stored("k")).isEqualTo("old");
    }
    assertThat(events)
        .anyMatch(event ->
            event instanceof CacheEvent.LoadEnded load && load.end() == CacheEvent.LoadEnd.FAILED);
  }

  @Test
  void earlyRefresh_loaderReadsItsOwnKey_runsTheNestedLoader() {
    CacheAside<String, String> aside = refreshing();

    until(() -> "new".equals(aside.get("k", TTL, () -> aside.get("k", TTL, () -> "new"))));

    assertThat(stored("k")).isEqualTo("new");
  }

  @Test
  void zeroTtlDuplicateCacheNameOrUseAfterClose_throws() {
    Paddock paddock = paddock(server.uri());
    CacheAside<String, String> aside = paddock.cacheAside("users", Codecs.string()).build();

    assertThatThrownBy(() -> aside.get("k", Duration.ZERO, () -> "v"))
        .hasMessageContaining("timeToLive must be at least 1 ms");
    assertThatThrownBy(() -> paddock.cache("users", Codecs.string()).build())
        .hasMessageContaining("already");
    paddock.close();
    assertThatThrownBy(() -> aside.delete("k")).isInstanceOf(PaddockClosedException.class);
  }

  @Test
  @Tag("ci")
  void failedDelete_hidesTheOldValue_andIsRetried() {
    CacheAside<String, String> aside = builder().build();
    aside.put("k", "old");
    redis.command("CONFIG", "SET", "min-replicas-to-write", "1");
    try {
      assertThatThrownBy(() -> aside.delete("k")).isInstanceOf(StoreException.class);
      assertThat(aside.get("k", TTL, () -> "new")).isEqualTo("new");
      assertThat(stored("k")).isEqualTo("old");
    } finally {
      redis.command("CONFIG", "SET", "min-replicas-to-write", "0");
    }
    until(() -> stored("k") == null);
  }

  @Test
  @Tag("full")
  void redisDown_lateCallerLoadsAgain_andCachingResumesOnRecovery() {
    FaultProxy proxy = closing(FaultProxy.to(server.port()));
    proxy.refuse(true);
    Paddock paddock =
        closing(
            Paddock.newBuilder()
                .store(client.store(proxy.uri()))
                .startWithoutStore(true)
                .commandTimeout(Duration.ofMillis(300))
                .build());
    CacheAside<String, String> aside = paddock.cacheAside("users", Codecs.string()).build();
    Call first = loading(() -> aside.get("k", TTL, () -> held("one")));
    Call second = Call.start(() -> aside.get("k", TTL, () -> "two")).claimed();
    released.countDown();
    assertThat(List.of(first, second)).map(Call::join).containsExactly("one", "two");

    proxy.refuse(false);
    until(() -> aside.get("k", TTL, () -> "stored") != null && "stored".equals(stored("k")));

    proxy.blackHoleDown(true);
    until(() -> "x".equals(aside.get("k", TTL, () -> "x")) && paddock.state().silentShards() == 1);
    assertThat(paddock.problems()).isNotEmpty();
    proxy.healByReset();
    until(() -> "stored".equals(aside.get("k", TTL, () -> "x")));
  }

  @Test
  void uriWithDatabaseNumber_storesTheValueInThatDatabase() {
    paddock(server.uri() + "/3").cacheAside("users", Codecs.string()).build().get("k", () -> "v");

    try (RedisCommands third = server.connect()) {
      third.command("SELECT", "3");
      assertThat(third.command("GET", "k")).isEqualTo(bytes("v"));
    }
    assertThat(redis.command("DBSIZE")).isEqualTo(0L);
  }

  @Test
  @Tag("full")
  void cluster_keysWithAnyBracesOrEmpty_areCachedAndDeleted() {
    RedisClusterProcess cluster = closing(RedisClusterProcess.start());
    CacheAside<String, String> aside =
        paddock(cluster.uri()).cacheAside("users", Codecs.string()).build();

    for (String key : List.of("a", "b", "c", "{tag}:1", "{}x", "odd}{", "")) {
      aside.get(key, TTL, () -> "v");
      assertThat(cluster.masterOf(bytes(key)).console().command("GET", key)).isEqualTo(bytes("v"));
      aside.delete(key);
      assertThat(aside.get(key, TTL, () -> "new")).isEqualTo("new");
    }
    List<String> keys = List.of("a", "b", "c");
    aside.deleteMatching("?");
    keys.forEach(key -> aside.get(key, TTL, () -> elsewhere(() -> aside.deleteMatching("?"))));
    assertThat(keys).map(key -> aside.get(key, TTL, () -> "last")).containsOnly("last");
  }

  @Test
  @Tag("ci")
  void deleteMatching_proxyHidesKeysFromScripts_stillDeletesAllMatches() throws IOException {
    CloudRedisProxy endpoint = closing(new CloudRedisProxy(server.port()));
    endpoint.hideKeysFromScripts();
    IntStream.range(0, 2_500)
        .forEach(i -> redis.command("SET", (i % 50 == 0 ? "user:" : "team:") + i, "old"));

    paddock(endpoint.uri()).cacheAside("users", Codecs.string()).build().deleteMatching("user:*");

    assertThat(redis.command("KEYS", "user:*")).isEqualTo(List.of());
    assertThat(keysBesidesMarks()).isEqualTo(2_450L);
  }

  @Test
  @Tag("ci")
  void deleteMatching_whileAPrimarysFirstSlotMoves_scansEveryPrimary() {
    RedisClusterProcess cluster = closing(RedisClusterProcess.start());
    CacheAside<String, String> aside =
        paddock(cluster.uri()).cacheAside("users", Codecs.string()).build();
    List<String> keys = List.of("a", "b", "c");
    keys.forEach(key -> aside.put(key, "old", TTL));
    cluster.migrate(0, cluster.otherMaster(0)).begin();

    aside.deleteMatching("?");

    assertThat(keys).map(key -> cluster.console().command("EXISTS", key)).containsOnly(0L);
  }
}
