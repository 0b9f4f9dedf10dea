/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.config.LeasedConfiguration;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/** Tests that a taken lock loses no work if the call has a wait time. */
final class TakenLockTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final VirtualEnvironment env = new VirtualEnvironment(1);
  private final InMemoryRedis redis = new InMemoryRedis(env);
  private final LeaseLock here = newLock("here");
  private final LeaseLock there = newLock("there");
  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private Orders orders;

  static class Orders {
    @Leased(value = "order", key = "#id", waitTime = "10s")
    public CompletableFuture<String> ship(int id) {
      return CompletableFuture.completedFuture("shipped " + id);
    }

    @Leased(value = "order", key = "#id", waitTime = "10s")
    public Mono<String> shipAsMono(int id) {
      return Mono.just("shipped " + id);
    }
  }

  private LeaseLock newLock(String name) {
    StoreOptions options = new StoreOptions(LIMIT, LIMIT);
    LeaseStore store =
        env.await(RedisLeaseStore.openAsync(redis.connect(name, env), env, options), LIMIT);
    return LeaseLock.newBuilder().store((environment, any) -> store).environment(env).build();
  }

  @BeforeEach
  void start() {
    context.registerBean(LeaseLock.class, () -> here);
    context.register(Orders.class, PaddockProperties.class, LeasedConfiguration.class);
    context.refresh();
    orders = context.getBean(Orders.class);
  }

  @AfterEach
  void stop() {
    context.close();
  }

  private Lease take(LeaseLock lock, String name) {
    return env.await(lock.tryAcquireAsync(name, LeaseOptions.defaults()), LIMIT).orElseThrow();
  }

  private static void onScheduler(Runnable job) {
    new ScheduledMethodRunnable(job, ClassUtils.getMethod(Runnable.class, "run")).run();
  }

  static Stream<Named<Function<Orders, CompletableFuture<String>>>> calls() {
    return Stream.of(
        Named.of("future", orders -> orders.ship(7)),
        Named.of("publisher", orders -> orders.shipAsMono(7).toFuture()));
  }

  @ParameterizedTest
  @MethodSource("calls")
  void call_whoseLockIsFreedInTime_runs(Function<Orders, CompletableFuture<String>> call) {
    Lease holder = take(there, "order:7");
    CompletableFuture<String> result = call.apply(orders);
    env.advance(Duration.ofSeconds(9));
    assertThat(result).isNotDone();

    env.await(holder.releaseAsync(), LIMIT);

    assertThat(env.await(result, LIMIT)).isEqualTo("shipped 7");
  }

  @ParameterizedTest
  @MethodSource("calls")
  void call_whoseLockStaysTaken_failsAfterItsWaitTime(
      Function<Orders, CompletableFuture<String>> call) {
    take(there, "order:7");
    CompletableFuture<String> result = call.apply(orders);

    env.advance(Duration.ofSeconds(11));

    assertThat(result).isCompletedExceptionally();
    assertThatThrownBy(result::join)
        .hasCauseInstanceOf(LeaseTimeoutException.class)
        .hasMessageContainingAll("order:7", "PT10S", "whenHeld = SKIP");
  }

  @Test
  void callFromAScheduledMethod_waitsLikeAnyOther() {
    Lease holder = take(there, "order:7");
    List<CompletableFuture<String>> results = new ArrayList<>();
    onScheduler(() -> results.add(orders.ship(7)));
    env.advance(Duration.ofSeconds(9));

    env.await(holder.releaseAsync(), LIMIT);

    assertThat(env.await(results.getFirst(), LIMIT)).isEqualTo("shipped 7");
  }
}
