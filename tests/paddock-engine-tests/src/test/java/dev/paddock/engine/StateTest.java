/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.AsyncLoader;
import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Loader;
import dev.paddock.Paddock;
import dev.paddock.PaddockClosedException;
import dev.paddock.PaddockState;
import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.protocol.LazyStoreFactory;
import dev.paddock.spi.StoreFactory;
import dev.paddock.testkit.InMemoryPaddock;
import dev.paddock.testkit.RequestFate;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the state that a Paddock reports, and starting it while Redis is unavailable. */
final class StateTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  @Test
  void state_reportsLoadsHeldLeasesAndClosing() {
    try (InMemoryPaddock memory = InMemoryPaddock.create()) {
      Paddock paddock = memory.paddock();
      Cache<String, String> cache =
          paddock.cache("c", Codecs.string()).timeToLive(Duration.ofMinutes(1)).build();
      PaddockState rest = paddock.state();
      assertThat(rest.open()).isTrue();
      assertThat(rest.connected()).isTrue();
      assertThat(rest.flights()).isZero();
      assertThat(rest.leasesHeld()).isZero();
      assertThat(rest.longestLoad()).isZero();
      assertThat(rest.clockOffset()).isNotNull();
      AtomicInteger held = new AtomicInteger();
      cache.get(
          "other",
          key -> {
            held.set(paddock.state().leasesHeld());
            return "v";
          });
      assertThat(held).hasValue(1);
      AtomicInteger ofThis = new AtomicInteger();
      AtomicInteger ofAnother = new AtomicInteger();
      cache.get(
          "third",
          key -> {
            ofThis.set(paddock.state("c").leasesHeld());
            ofAnother.set(
                paddock.state("another").leasesHeld() + paddock.state("another").flights());
            return "v";
          });
      assertThat(ofThis).hasValue(1);
      assertThat(ofAnother).hasValue(0);
      Cache<String, String> second = paddock.cache("a", Codecs.string()).build();
      assertThat(paddock.caches()).containsExactly(second, cache);
      paddock.close();
      assertThat(paddock.state().open()).isFalse();
      assertThat(paddock.state().clockOffset()).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void asyncLoadPastMaxLoadTime_isReportedOverdueUntilItEndsOrIsDropped(boolean ends) {
    try (InMemoryPaddock memory = InMemoryPaddock.virtual(1)) {
      Paddock paddock = memory.paddock();
      VirtualEnvironment time = memory.environment();
      Cache<String, String> cache =
          paddock.cache("c", Codecs.string()).maxLoadTime(Duration.ofSeconds(10)).build();
      CompletableFuture<@Nullable String> source = new CompletableFuture<>();
      AsyncLoader<String, String> hung = Loader.async(key -> source);
      CompletableFuture<@Nullable String> answer = cache.getAsync("k", hung);

      time.advance(Duration.ofSeconds(9));
      assertThat(paddock.state().flights()).isEqualTo(1);
      assertThat(paddock.state().longestLoad()).isPositive();
      assertThat(paddock.state().overdueLoads()).isZero();

      time.advance(Duration.ofSeconds(2));
      assertThat(paddock.state().overdueLoads()).isEqualTo(1);
      assertThat(answer).isCompletedExceptionally();

      time.advance(Duration.ofSeconds(17));
      assertThat(paddock.state().overdueLoads()).isEqualTo(1);
      assertThat(paddock.state().longestLoad()).isGreaterThan(Duration.ofSeconds(27));

      if (ends) {
        source.complete("v");
      }
      time.advance(Duration.ofSeconds(ends ? 1 : 3));
      assertThat(paddock.state().flights()).isZero();
      assertThat(paddock.state().overdueLoads()).isZero();
    }
  }

  @Test
  void unresponsiveRedis_stateReportsOneShardWithAnOpenCircuitBreakerUntilItResponds() {
    Fleet fleet = new Fleet();
    Fleet.Node node = fleet.node("a");
    fleet.redis.setInterceptor(request -> RequestFate.LOST_REQUEST);
    for (int i = 0; i < 4; i++) {
      node.get("k" + i);
      fleet.advance(Duration.ofSeconds(3));
    }
    assertThat(node.paddock.state().silentShards()).isEqualTo(1);
    fleet.redis.setInterceptor(request -> RequestFate.DELIVERED);
    fleet.advance(Duration.ofSeconds(3));
    assertThat(node.paddock.state().silentShards()).isZero();
    fleet.assertAtRest();
  }

  @Test
  void immediateRedisFailure_isReportedWithoutOpeningTheCircuitBreaker() {
    Fleet fleet = new Fleet();
    Fleet.Node node = fleet.node("a");
    assertThat(node.paddock.state().sinceStoreFailure()).isNull();
    fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);
    node.get("k");
    fleet.advance(Duration.ofSeconds(3));
    assertThat(node.paddock.state().silentShards()).isZero();
    assertThat(node.paddock.state().sinceStoreFailure()).isEqualTo(Duration.ofSeconds(3));
    fleet.assertAtRest();
  }

  @Test
  void startWithoutStore_loadsLocallyUntilRedisIsReachable() {
    try (InMemoryPaddock memory = InMemoryPaddock.create()) {
      AtomicBoolean there = new AtomicBoolean();
      AtomicInteger tries = new AtomicInteger();
      StoreFactory late =
          (environment, options) -> {
            tries.incrementAndGet();
            if (!there.get()) {
              throw StoreFailures.noEffect("nobody listens");
            }
            return InMemoryPaddock.storeOn(memory.redis(), "late").open(environment, options);
          };
      assertThatThrownBy(() -> Paddock.newBuilder().store(late).build())
          .isInstanceOf(StoreException.class);
      try (Paddock paddock =
          Paddock.newBuilder()
              .store(late)
              .startWithoutStore(true)
              .commandTimeout(LONG)
              .closeOnShutdown(false)
              .build()) {
        Cache<String, String> cache =
            paddock
                .cache("c", Codecs.string())
                .timeToLive(Duration.ofMinutes(1))
                .nearMaxEntries(10)
                .build();
        assertThat(paddock.state().connected()).isFalse();
        assertThat(paddock.state().clockOffset()).isNull();
        assertThat(cache.get("k", key -> "alone")).isEqualTo("alone");
        assertThatThrownBy(() -> cache.put("k", "v"))
            .isInstanceOf(StoreException.class)
            .hasMessageContaining("nobody listens");
        await().atMost(LONG).untilAsserted(() -> assertThat(tries).hasValueGreaterThan(2));
        assertThat(paddock.state().connected()).isFalse();
        there.set(true);
        await().atMost(LONG).until(() -> paddock.state().connected());
        cache.put("k", "v");
        assertThat(cache.get("k", key -> "again")).isEqualTo("v");
        assertThat(cache.get("new", key -> "loaded")).isEqualTo("loaded");
        assertThat(memory.newProcess().cache("c", Codecs.string()).build().getIfPresent("new"))
            .isEqualTo("loaded");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lazyStore_doesNotDelayStartup_andFirstCommandsWaitForTheConnection(boolean opens) {
    CompletableFuture<Boolean> reachable = new CompletableFuture<>();
    try (InMemoryPaddock memory = InMemoryPaddock.create()) {
      LazyStoreFactory slow =
          new LazyStoreFactory((environment, options) -> {
            if (!reachable.join()) {
              throw StoreFailures.noEffect("nobody listens");
            }
            return InMemoryPaddock.storeOn(memory.redis(), "slow").open(environment, options);
          });
      try (Paddock paddock =
          Paddock.newBuilder()
              .store(slow)
              .startWithoutStore(true)
              .commandTimeout(LONG)
              .closeOnShutdown(false)
              .build()) {
        var put = paddock.cache("c", Codecs.string()).build().putAsync("k", "v");
        assertThat(put).isNotDone();

        reachable.complete(opens);

        if (opens) {
          assertThat(put).succeedsWithin(LONG);
        } else {
          assertThat(put)
              .failsWithin(LONG)
              .withThrowableThat()
              .withMessageContaining("nobody listens");
        }
        assertThat(paddock.state().connected()).isEqualTo(opens);
      }
    }
  }

  @Test
  void lock_redisUnreachable_failsCallsAndKeepsReconnectingUntilClosed() {
    VirtualEnvironment time = new VirtualEnvironment(1);
    AtomicInteger tries = new AtomicInteger();
    LeaseLock lock =
        LeaseLock.newBuilder()
            .environment(time)
            .store((environment, options) -> {
              tries.incrementAndGet();
              throw StoreFailures.noEffect("nobody listens");
            })
            .startWithoutStore(true)
            .build();
    var asked = lock.tryAcquireAsync("job", LeaseOptions.defaults());
    assertThatThrownBy(asked::join)
        .hasCauseInstanceOf(StoreException.class)
        .hasMessageContaining("nobody listens");
    assertThat(lock.held()).isEmpty();
    time.advance(Duration.ofMillis(1_500));
    assertThat(tries).hasValue(2);

    lock.close();
    time.advance(Duration.ofMinutes(1));
    assertThat(tries).hasValue(2);
    assertThatThrownBy(() -> lock.tryAcquire("job", LeaseOptions.defaults()))
        .isInstanceOf(PaddockClosedException.class);
  }

  @Test
  void startWithoutStore_canBeClosedBeforeRedisIsReachable() {
    AtomicInteger tries = new AtomicInteger();
    Paddock paddock =
        Paddock.newBuilder()
            .store((environment, options) -> {
              tries.incrementAndGet();
              throw StoreFailures.noEffect("nobody listens");
            })
            .startWithoutStore(true)
            .closeOnShutdown(false)
            .build();
    paddock.close();
    assertThat(paddock.state().open()).isFalse();
    assertThat(paddock.state().connected()).isFalse();
    assertThat(tries).hasValue(1);
  }
}
