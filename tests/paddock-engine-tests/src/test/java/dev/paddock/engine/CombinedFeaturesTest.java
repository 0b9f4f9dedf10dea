/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.BulkLoader;
import dev.paddock.Cache;
import dev.paddock.Codec;
import dev.paddock.Codecs;
import dev.paddock.Loader;
import dev.paddock.Otherwise;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.RecursiveLoadException;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.testkit.InMemoryPaddock;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Rules that must hold for every kind of load and in every state of the store. */
final class CombinedFeaturesTest {
  private final Fleet fleet = new Fleet();

  private String read(Node node, String key) {
    Answer answer = node.get(key);
    fleet.advance(ofSeconds(1));
    return answer.value();
  }

  @Test
  void backgroundRefresh_usesTheCallsTimeToLive() {
    Node a = fleet.node("a", b -> b.serveStaleFor(ofHours(1)));
    a.put("k", "old");
    a.expire("k");
    a.watch(
        "k",
        a.cache.getAsync("k", fleet.source.loader(), a.cache.options().timeToLive(ofSeconds(2))));
    fleet.advance(ofSeconds(3));
    assertThat(a.lookup("k").value()).isEqualTo("v1");
    assertThat(a.lookup("k").stale()).isTrue();
  }

  @Test
  void invalidation_redisOutOfMemory_discardsTheInFlightLoad() {
    Node a = fleet.node("a");
    fleet.redis.setOutOfMemory(true);
    a.get("k");
    fleet.advance(ofMillis(20));
    fleet.source.change();
    a.invalidate("k");
    fleet.advance(ofSeconds(1));
    assertThat(read(a, "k")).isEqualTo("v2");
  }

  @Test
  void invalidation_redisOutOfMemory_reachesOtherProcesses() {
    Node a = fleet.node("a");
    Node b = fleet.node("b");
    fleet.redis.setOutOfMemory(true);
    read(a, "k");
    fleet.source.change();
    b.invalidate("k");
    fleet.advance(ofMillis(20));
    assertThat(read(a, "k")).isEqualTo("v2");
    fleet.assertAtRest();
  }

  @Test
  void clear_redisOutOfMemory_discardsTheInFlightLoad() {
    Node a = fleet.node("a", b -> b.tagLag(ZERO));
    fleet.redis.setOutOfMemory(true);
    a.get("k");
    fleet.advance(ofMillis(20));
    fleet.source.change();
    var _ = a.cache.clearAsync();
    fleet.advance(ofSeconds(1));
    assertThat(read(a, "k")).isEqualTo("v2");
  }

  private record Versioned(int schemaVersion) implements Codec<String> {
    @Override
    public byte[] encode(String value) {
      if (value.equals("unwritable")) {
        throw new StackOverflowError();
      }
      return Codecs.string().encode(value);
    }

    @Override
    public String decode(byte[] bytes) {
      String value = Codecs.string().decode(bytes);
      if (value.equals("unreadable")) {
        throw new NoClassDefFoundError();
      }
      return value;
    }
  }

  private Cache<String, String> versioned(String node, int version) {
    return fleet
        .node(node)
        .paddock
        .cache("v", new Versioned(version))
        .timeToLive(ofMillis(500))
        .serveStaleFor(ofHours(1))
        .build();
  }

  @Test
  void refresh_whileWaitingForAnotherProcess_doesNotReturnAValueOfAnOlderSchemaVersion() {
    fleet.env.await(versioned("a", 1).putAsync("k", "old schema"), ofSeconds(1));
    fleet.advance(ofSeconds(1));
    var first = versioned("b", 2).refresh("k", fleet.source.loader());
    fleet.advance(ofMillis(20));
    var second = versioned("c", 2).refresh("k", fleet.source.loader());
    fleet.advance(ofSeconds(1));
    assertThat(first).isCompletedWithValue("v1");
    assertThat(second).isCompletedWithValue("v1");
  }

  @Test
  void codecErrors_decodeFailureReloads_andEncodeFailureFailsTheCall() {
    var cache = versioned("a", 1);
    fleet.env.await(cache.putAsync("r", "unreadable"), ofSeconds(1));
    var read = cache.getAsync("r", key -> "reloaded");
    var written = cache.getAsync("w", key -> "unwritable");
    fleet.advance(ofSeconds(1));
    assertThat(read).isCompletedWithValue("reloaded");
    assertThat(written).isCompletedExceptionally();
  }

  @Test
  void refreshedValue_isStillInvalidatedByTheOldValuesTag() {
    Node a = fleet.node("a", b -> b.tagLag(ZERO));
    fleet.env.await(a.cache.putAsync("k", "old", a.cache.options().tags("t")), ofSeconds(1));
    fleet.env.await(a.cache.refresh("k", fleet.source.loader()), ofSeconds(1));
    a.invalidateTag("t");
    assertThat(a.lookup("k").isMissing()).isTrue();
  }

  @Test
  void reloadThatFindsNothing_removesTheOldValue() {
    Node a = fleet.node("a", b -> b.negativeTimeToLive(ZERO));
    a.put("k", "old");
    fleet.env.await(a.cache.refresh("k", (key, context) -> null), ofSeconds(1));
    assertThat(a.lookup("k").isMissing()).isTrue();
  }

  @Test
  void waiter_getsItsFallback_atMaxLoadTime() {
    Node a =
        fleet.node(
            "a",
            b -> b.maxLoadTime(ofMillis(100)).otherwise(Otherwise.fallback(key -> "fallback")));
    a.get("k");
    fleet.advance(ofMillis(20));
    assertThat(read(a, "k")).isEqualTo("fallback");
  }

  @Test
  void waiter_getsItsFallback_whenTheLoadFails() {
    Node a = fleet.node("a", b -> b.otherwise(Otherwise.fallback(key -> "fallback")));
    fleet.source.failure = new IllegalStateException();
    Answer loading = a.get("k");
    fleet.advance(ofMillis(20));
    assertThat(read(a, "k")).isEqualTo("fallback");
    assertThat(loading.error).hasCause(fleet.source.failure);
  }

  @Test
  void valueTooLargeToStore_isSharedWithCallersArrivingMidLoad_unlessInvalidatedMeanwhile() {
    Node a = fleet.node("a", b -> b.maxValueBytes(1));
    Node b = fleet.node("b");
    a.get("k");
    fleet.advance(ofMillis(20));
    assertThat(read(a, "k")).isEqualTo("v1");
    assertThat(fleet.source.loads).isOne();
    a.get("k");
    fleet.advance(ofMillis(20));
    fleet.source.change();
    b.invalidate("k");
    assertThat(read(a, "k")).isEqualTo("v2");
  }

  @Test
  void failureBackoff_redisOutOfMemory_stillLimitsLoads() {
    Node a = fleet.node("a");
    fleet.redis.setOutOfMemory(true);
    fleet.source.failure = new IllegalStateException();
    for (int i = 0; i < 50; i++) {
      a.get("k");
      fleet.advance(ofMillis(20));
    }
    assertThat(fleet.source.loads).isOne();
    fleet.advance(ofSeconds(1));
    fleet.source.failure = null;
    assertThat(read(a, "k")).isEqualTo("v1");
  }

  @Test
  void keyCollidingWithAnotherCachesPrefix_isRejected_andOtherKeysWork() {
    Node a = fleet.node("a");
    a.paddock.cache("d", Codecs.string()).keyPrefix("c:").build();
    assertThatThrownBy(() -> a.get("d:1"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("collides");
    assertThat(read(a, "e:1")).isEqualTo("v1");
    assertThatThrownBy(() -> a.paddock.cache("e", Codecs.string()).keyPrefix("c:").build())
        .hasMessageContaining("collides");
    a.paddock.cache("xy", Codecs.string()).build();
    assertThatThrownBy(() -> a.paddock.cache("y", Codecs.string()).keyPrefix("x").build())
        .hasMessageContaining("collides");
  }

  @Test
  void loaderReadingTheSameKeyFromAnotherStore_isNotTreatedAsRecursive() {
    Node a = fleet.node("a");
    Fleet other = new Fleet();
    Node b = other.node("b");
    var value = a.cache.getAsync("k", Loader.async(key -> b.get(key).future));
    fleet.advance(ofSeconds(1));
    other.advance(ofSeconds(1));
    fleet.advance(ofSeconds(1));
    assertThat(value).isCompletedWithValue("v1");
  }

  @Test
  void asyncWrites_keepTheirOrder_andFinishBeforeClose() {
    Node a = fleet.node("a", b -> b.maxBulkSize(1));
    a.invalidate("loads the script");
    var all =
        CompletableFuture.allOf(
            a.cache.putAsync("k", "v"), a.cache.invalidateAllAsync(List.of("k", "l", "m")));
    a.close();
    fleet.advance(ofMillis(20));
    assertThat(all).isCompleted();
    assertThat(fleet.stored("k")).isNull();
  }

  @Test
  void put_doesNotOvertakeABulkInvalidation() {
    Node a = fleet.node("a", b -> b.maxBulkSize(1));
    a.put("m", "old");
    var all =
        CompletableFuture.allOf(
            a.cache.invalidateAllAsync(List.of("k", "l", "m")),
            a.cache.invalidateAllAsync(List.of("l", "k", "m")),
            a.cache.putAsync("m", "new"));
    fleet.advance(ofSeconds(1));
    assertThat(all).isCompleted();
    assertThat(read(a, "m")).isEqualTo("new");
  }

  @Test
  void invalidation_doesNotOvertakeAnInterruptedPut() {
    Node a = fleet.node("a");
    a.invalidate("loads the script");
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> a.cache.put("k", "old"))
          .isInstanceOf(PaddockInterruptedException.class);
    } finally {
      Thread.interrupted();
    }
    a.invalidate("k");
    fleet.advance(ofSeconds(1));
    assertThat(fleet.stored("k")).isNull();
  }

  @Test
  void burstOfWritesToOneKey_doesNotTakeARoundTripEach() {
    List<String> calls = new ArrayList<>();
    fleet.storeWrapper =
        store ->
            (FillStore)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {FillStore.class},
                    (proxy, method, arguments) -> {
                      calls.add(method.getName());
                      return method.invoke(store, arguments);
                    });
    Node a = fleet.node("a");
    List<CompletableFuture<?>> writes = new ArrayList<>();
    for (int i = 0; i < 400; i++) {
      writes.add(i < 200 ? a.cache.invalidateAsync("k") : a.cache.putAsync("k", "put" + i));
    }
    fleet.advance(ofMillis(20));
    assertThat(CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new))).isCompleted();
    assertThat(read(a, "k")).isEqualTo("put399");
    assertThat(calls)
        .filteredOn(List.of("put", "invalidate")::contains)
        .containsExactly("invalidate", "invalidate", "put");
  }

  @Test
  void readingManyStaleKeys_limitsConcurrentRefreshes_andRefreshesEveryKey() {
    Node a = fleet.node("a", b -> b.serveStaleFor(ofHours(1)));
    for (int i = 0; i < 100; i++) {
      a.put("k" + i, "old");
      a.expire("k" + i);
    }
    for (int i = 0; i < 100; i++) {
      a.get("k" + i);
    }
    fleet.advance(ofSeconds(1));
    assertThat(fleet.source.mostAtOnce).isEqualTo(64);
    assertThat(fleet.source.loads).isEqualTo(100);
    fleet.assertAtRest();
  }

  @Test
  void loadThatNeverCompletes_isEventuallyRemovedFromInFlightLoads() {
    Node a = fleet.node("a");
    a.watch("k", a.cache.getAsync("k", Loader.async(key -> new CompletableFuture<>())));
    fleet.assertAtRest();
    assertThat(a.paddock.state().flights()).isZero();
  }

  @Test
  void loaderReadingAnotherQueuedKey_withMaxConcurrentLoadsOfOne_doesNotDeadlock() {
    Node a = fleet.node("a", b -> b.maxConcurrentLoads(1));
    a.get("first");
    fleet.advance(ofMillis(20));
    var child = a.cache.getAsync("child", Loader.async(key -> a.get("parent").future));
    fleet.advance(ofMillis(20));
    a.get("parent");
    fleet.advance(ofSeconds(1));
    assertThat(child).isCompletedWithValue("v1");
  }

  @Test
  void bulkLoader_mayReadAnotherKeyOfItsBatch_butNotInACycle() {
    try (InMemoryPaddock memory = InMemoryPaddock.create()) {
      Map<String, String> parents =
          Map.of("leaf", "root", "low", "mid", "mid", "top", "a", "b", "b", "a");
      List<Cache<String, String>> self = new ArrayList<>();
      BulkLoader<String, String> paths =
          (keys, context) -> {
            Map<String, String> found = new HashMap<>();
            for (String key : keys) {
              found.put(
                  key,
                  parents.containsKey(key) ? self.get(0).get(parents.get(key)) + "/" + key : key);
            }
            return found;
          };
      self.add(memory.paddock().cache("c", Codecs.string()).bulkLoader(paths).build());
      assertThat(self.get(0).getAll(List.of("root", "leaf"))).containsEntry("leaf", "root/leaf");
      assertThat(self.get(0).getAll(List.of("top", "low"))).containsEntry("low", "top/mid/low");
      assertThatThrownBy(() -> self.get(0).getAll(List.of("a", "b")))
          .hasRootCauseInstanceOf(RecursiveLoadException.class);
    }
  }
}
