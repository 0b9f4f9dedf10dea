/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.InMemoryPaddock;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Checks that bursts are queued, and that a process's queues stay bounded. */
final class OverloadTest {
  private final Fleet fleet = new Fleet();

  /**
   * Makes the store answer the operation's first call only after three command timeouts, as if the
   * call had been queued on a busy but healthy connection.
   */
  private void expireInQueue(String operation, Object reply) {
    CompletableFuture<Object> late = new CompletableFuture<>();
    fleet.storeWrapper =
        store ->
            (FillStore)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {FillStore.class},
                    (proxy, method, arguments) -> {
                      if (method.getName().equals(operation) && !late.isDone()) {
                        fleet.env.schedule(() -> late.complete(reply), ofSeconds(3).toNanos());
                        return late;
                      }
                      return method.getName().equals("silentNanos")
                          ? (Object) 0L
                          : method.invoke(store, arguments);
                    });
  }

  @Test
  void leaseRequestThatMissedItsDeadlineInTheConnectionQueue_isResent() {
    expireInQueue("acquire", new AcquireReply(AcquireReply.Status.TOO_LATE, 0, 0, 0, null, false));
    Node a = fleet.node("a");
    a.get("k");
    fleet.advance(ofSeconds(4));
    assertThat(a.lookup("k").value()).isEqualTo("v1");
  }

  @Test
  void putThatMissedItsDeadlineInTheConnectionQueue_isResent() {
    expireInQueue("put", PutOutcome.TOO_LATE);
    Node a = fleet.node("a");
    a.put("k", "v");
    assertThat(a.lookup("k").value()).isEqualTo("v");
  }

  @Test
  void manyStaleKeysReadWithExpectMiss_runAtMost64BackgroundRefreshesAtOnce() {
    Node a = fleet.node("a", b -> b.serveStaleFor(ofHours(1)));
    for (int i = 0; i < 80; i++) {
      a.put("k" + i, "old");
      a.expire("k" + i);
    }
    for (int i = 0; i < 80; i++) {
      a.watch(
          "k", a.cache.getAsync("k" + i, fleet.source.loader(), a.cache.options().expectMiss()));
    }
    fleet.assertAtRest();
    assertThat(fleet.source.mostAtOnce).isEqualTo(64);
  }

  @Test
  void valuesKeptLocallyDuringAnOutage_areLimitedByTotalSize() {
    Node a = fleet.node("a");
    fleet.redis.setOutOfMemory(true);
    String large = "x".repeat(4 << 20);
    for (int i = 0; i < 20; i++) {
      a.watch("k", a.cache.getAsync("k" + i, key -> large));
    }
    fleet.advance(ofSeconds(1));
    for (int i = 0; i < 20; i++) {
      a.get("k" + i);
    }
    fleet.advance(ofSeconds(1));
    assertThat(fleet.source.loads).isBetween(4, 19);
  }

  @Test
  void asyncLoads_useBoundedThreads_andNestedOnesStillRun() throws Exception {
    try (InMemoryPaddock memory = InMemoryPaddock.create()) {
      Cache<String, String> cache =
          memory
              .paddock()
              .cache("c", Codecs.string())
              .maxWait(ofHours(1))
              .maxLoadTime(ofHours(1))
              .build();
      CountDownLatch saturated = new CountDownLatch(256);
      CountDownLatch proceed = new CountDownLatch(1);
      var children =
          IntStream.range(0, 300)
              .mapToObj(i ->
                  cache.getAsync(
                      "k" + i,
                      key -> {
                        saturated.countDown();
                        proceed.await();
                        return cache.getAsync("parent", parent -> "p").get();
                      }))
              .toList();
      saturated.await();
      var queued = cache.getAsync("parent", key -> "p");
      Awaitility.await()
          .atMost(ofSeconds(60))
          .until(() -> memory.paddock().state().flights() == 301);
      assertThat(memory.paddock().state().leasesHeld()).isEqualTo(256);
      proceed.countDown();
      assertThat(queued).succeedsWithin(ofSeconds(60));
      assertThat(children).extracting(CompletableFuture::join).containsOnly("p");
    }
  }

  @Test
  void unansweredBulkRead_timesOutWithoutAddingItsExtraTimeToTheStoresGracePeriod() {
    long excusedUntil = fleet.env.nanoTime() + ofSeconds(3).toNanos();
    fleet.storeWrapper =
        store ->
            (FillStore)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {FillStore.class},
                    (proxy, method, arguments) ->
                        switch (method.getName()) {
                          case "readAll" -> Collections.nCopies(500, new CompletableFuture<>());
                          case "silentNanos" -> Math.max(0, fleet.env.nanoTime() - excusedUntil);
                          default -> method.invoke(store, arguments);
                        });
    Node a = fleet.node("a", b -> b.maxWait(ofSeconds(20)));
    var all =
        a.cache.getAllAsync(
            IntStream.range(0, 500).mapToObj(i -> "k" + i).toList(), (keys, context) -> Map.of());
    fleet.advance(ofSeconds(4));
    assertThat(all).isNotDone();
    fleet.advance(ofSeconds(2));
    assertThat(all).isCompleted();
  }

  @Test
  void slowReplyToALargeBulkRead_causesNoLoads() {
    long[] sentNanos = {0};
    fleet.storeWrapper =
        store ->
            (FillStore)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {FillStore.class},
                    (proxy, method, arguments) -> {
                      if (!method.getName().equals("readAll")) {
                        return method.getName().equals("silentNanos")
                            ? (Object) (fleet.env.nanoTime() - sentNanos[0])
                            : method.invoke(store, arguments);
                      }
                      sentNanos[0] = fleet.env.nanoTime();
                      CompletableFuture<String> built = new CompletableFuture<>();
                      fleet.env.schedule(() -> built.complete("c:k"), ofSeconds(3).toNanos());
                      return Collections.nCopies(
                          500, built.thenCompose(key -> store.read(StoreKey.of(key))));
                    });
    Node a = fleet.node("a");
    a.put("k", "cached");
    var all =
        a.cache.getAllAsync(
            IntStream.range(0, 500).mapToObj(i -> "k" + i).toList(), (keys, context) -> Map.of());
    assertThat(fleet.env.await(all, ofSeconds(10))).hasSize(500);
  }
}
