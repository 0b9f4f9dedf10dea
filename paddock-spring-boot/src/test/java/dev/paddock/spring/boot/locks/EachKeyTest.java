/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.internal.lock.DirectLeaseOps;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.Leased.WhenHeld;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import dev.paddock.spring.boot.internal.config.LeasedConfiguration;
import dev.paddock.spring.boot.internal.lock.LeaseStack;
import dev.paddock.spring.boot.internal.lock.sharing.SharedLease;
import dev.paddock.spring.boot.internal.lock.sharing.TransactionLeases;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.testkit.InMemoryRedis;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tests that a call with {@code eachKey} holds all of its locks, or none. */
@Timeout(120)
final class EachKeyTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final LeaseLock lock =
      LeaseLock.newBuilder()
          .connectTimeout(LIMIT)
          .commandTimeout(LIMIT)
          .store((env, options) ->
              observe(RedisLeaseStore.open(new InMemoryRedis(env), env, options), env))
          .build();
  private volatile Duration latency = Duration.ZERO;
  private volatile String unreachableLock = "";
  private Seats seats;

  @EnableTransactionManagement
  static class Seats {
    @Leased(value = "seat", eachKey = "#ids", waitTime = "1m")
    public void book(Object ids, Runnable work) {
      work.run();
    }

    @Leased(value = "seat", eachKey = "{#from, #to}", waitTime = "1m")
    @Transactional
    public void swap(int from, int to, Runnable work) {
      work.run();
    }

    @Leased(value = "seat", eachKey = "#ids", waitTime = "150ms")
    public void bookSoon(List<Integer> ids, Runnable work) {
      work.run();
    }

    @Leased(value = "seat", eachKey = "#ids", whenHeld = WhenHeld.FAIL)
    public void bookNow(List<Integer> ids, Runnable work) {
      work.run();
    }

    @Leased(value = "seat", eachKey = "#ids", waitTime = "1m", interruptOnLoss = true)
    public void bookUntilLost(List<Integer> ids, Runnable work) {
      work.run();
    }

    @Leased(value = "seat", key = "#id", whenHeld = WhenHeld.FAIL, interruptOnLoss = true)
    public void bookOne(Object id, Runnable work) {
      work.run();
    }
  }

  @BeforeEach
  void start() {
    context.registerBean(LeaseLock.class, () -> lock);
    context.registerBean(
        PlatformTransactionManager.class, Instance.TRANSACTION::getTransactionManager);
    context.register(Seats.class, PaddockProperties.class, LeasedConfiguration.class);
    context.refresh();
    seats = context.getBean(Seats.class);
  }

  @AfterEach
  void stop() {
    context.close();
  }

  /** Records each request for a lock, and delays or fails it. */
  private LeaseStore observe(LeaseStore store, Environment env) {
    Function<LeaseRequest, CompletionStage<?>> acquire =
        request -> {
          requests.add(request.name());
          if (request.name().equals(unreachableLock)) {
            return CompletableFuture.failedFuture(new StoreException("shard down", null, false));
          }
          if (latency.isZero()) {
            return store.acquire(request);
          }
          // The engine's own timer keeps the delay in order with the end of a wait.
          CompletableFuture<LeaseRequest> arrived = new CompletableFuture<>();
          var _ = env.schedule(() -> arrived.complete(request), latency.toNanos());
          return arrived.thenCompose(store::acquire);
        };
    return (LeaseStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {LeaseStore.class},
            (_, method, arguments) ->
                method.getName().equals("acquire")
                    ? acquire.apply((LeaseRequest) arguments[0])
                    : method.invoke(store, arguments));
  }

  private void mustNotRun() {
    throw new AssertionError("the method ran");
  }

  private List<String> held() {
    return lock.held().stream().map(Lease::name).sorted().toList();
  }

  private Lease lease(String name) {
    return lock.held().stream().filter(each -> each.name().equals(name)).findAny().orElseThrow();
  }

  /** Takes a lock in a way that no call shares. */
  private Lease takeAsRival(String name) {
    return lock.tryAcquire(name, LeaseOptions.defaults().leaseTime(Duration.ofHours(1)))
        .orElseThrow();
  }

  private CompletableFuture<Void> startAndAwaitLock(String name, Runnable call) {
    CompletableFuture<Void> result =
        CompletableFuture.runAsync(call, task -> new Thread(task).start());
    await().atMost(LIMIT).until(() -> held().contains(name));
    return result;
  }

  private static void inTransaction(Runnable work) {
    Instance.TRANSACTION.executeWithoutResult(_ -> work.run());
  }

  private static void awaitInterrupt() {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (!Thread.currentThread().isInterrupted() && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(LIMIT.toNanos());
    }
    assertThat(Thread.currentThread().isInterrupted()).as("interrupted").isTrue();
  }

  @Test
  void call_holdsOneLockForEachDistinctKey_takenInTheOrderOfTheirNames() {
    List<String> heldInside = new ArrayList<>();

    seats.book(List.of(9, 10, 2, 9L, "2"), () -> heldInside.addAll(held()));

    assertThat(requests).containsExactly("seat:10", "seat:2", "seat:9");
    assertThat(heldInside).isEqualTo(requests);
    assertThat(held()).isEmpty();
  }

  @Test
  void oneTakenLock_failsTheCall_whichKeepsNoOther() {
    takeAsRival("seat:3");

    assertThatThrownBy(() -> seats.bookNow(List.of(1, 2, 3, 4), this::mustNotRun))
        .isInstanceOf(LeaseTimeoutException.class)
        .hasMessageContaining("\"seat:3\"");

    assertThat(held()).containsExactly("seat:3");
  }

  @Test
  @Tag("ci")
  void elementsOfArraysAndSets_getTheLocksThatKeyNames() {
    String longKey = "x".repeat(300);
    for (Object key : List.of(1, longKey, List.of("eu", 7))) {
      seats.bookOne(key, () -> {});
    }
    List<String> named = List.copyOf(requests);
    requests.clear();

    seats.book(new int[] {1}, () -> {});
    seats.book(new String[] {longKey}, () -> {});
    seats.book(Set.of(List.of("eu", 7)), () -> {});

    assertThat(requests).hasSize(3).isEqualTo(named);
  }

  @Test
  @Tag("ci")
  void noKeys_runsWithoutALock() {
    List<String> runs = new ArrayList<>();

    seats.book(List.of(), () -> runs.add("list"));
    seats.book(new long[0], () -> runs.add("array"));

    assertThat(runs).containsExactly("list", "array");
    assertThat(requests).isEmpty();
  }

  @Test
  @Tag("ci")
  void badKeys_failTheCallBeforeAnyLock() {
    assertRefused(null, "eachKey #ids is null");
    assertRefused(Arrays.asList(1, null), "has a null element");
    assertRefused(7, "must give a collection or an array, but gave a java.lang.Integer");
    assertRefused(List.of(1, new Object()), "has no toString()");
    assertRefused(IntStream.range(0, 1_001).toArray(), "has more than 1000 keys");

    assertThat(requests).isEmpty();
  }

  private void assertRefused(Object ids, String problem) {
    assertThatThrownBy(() -> seats.book(ids, this::mustNotRun))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("Seats.book()", problem);
  }

  @Test
  @Tag("ci")
  void thousandDistinctKeys_areAllowed_andANestedCallSharesThem() {
    int[] eachTwice = IntStream.range(0, 2_000).map(i -> i / 2).toArray();

    seats.book(eachTwice, () -> seats.book(eachTwice, () -> assertThat(held()).hasSize(1_000)));

    assertThat(requests).hasSize(1_000);
    assertThat(held()).isEmpty();
  }

  @Test
  @Tag("ci")
  void methodThatThrows_releasesAllLocks() {
    assertThatThrownBy(() -> seats.book(List.of(1, 2), this::mustNotRun))
        .hasMessage("the method ran");

    assertThat(held()).isEmpty();
  }

  @Test
  @Tag("ci")
  void waitingCall_holdsOnlyItsEarlierLocks_andRunsOnceItHasAll() {
    Lease rival = takeAsRival("seat:2");
    List<String> heldInside = new CopyOnWriteArrayList<>();
    var call =
        startAndAwaitLock(
            "seat:1", () -> seats.book(List.of(3, 2, 1), () -> heldInside.addAll(held())));
    assertThat(held()).containsExactly("seat:1", "seat:2");
    assertThat(heldInside).isEmpty();

    rival.release();

    assertThat(call).succeedsWithin(LIMIT);
    assertThat(heldInside).containsExactly("seat:1", "seat:2", "seat:3");
  }

  @Test
  @Tag("ci")
  void waitTimeThatHasPassed_stillTakesFreeLocks_butWaitsForNone() {
    takeAsRival("seat:4");
    requests.clear();
    latency = Duration.ofMillis(100);

    assertThatThrownBy(() -> seats.bookSoon(List.of(1, 2, 3, 4), this::mustNotRun))
        .isInstanceOf(LeaseTimeoutException.class)
        .hasMessageContainingAll("\"seat:4\"", "PT0.15S", "Set a longer waitTime")
        .hasMessageNotContaining("SKIP");

    assertThat(requests).containsExactly("seat:1", "seat:2", "seat:3", "seat:4");
    assertThat(held()).containsExactly("seat:4");
  }

  @Test
  @Tag("ci")
  void storeThatFailsForOneKey_failsTheCall_whichKeepsNoOther() {
    unreachableLock = "seat:2";

    assertThatThrownBy(() -> seats.bookSoon(List.of(1, 2), this::mustNotRun))
        .isInstanceOf(StoreException.class);

    assertThat(requests).contains("seat:1");
    assertThat(held()).isEmpty();
  }

  @Test
  @Tag("ci")
  void interruptDuringTheWait_releasesTheEarlierLocks_andKeepsTheFlag() {
    takeAsRival("seat:2");
    CompletableFuture<Thread> caller = new CompletableFuture<>();
    var call =
        startAndAwaitLock(
            "seat:1",
            () -> {
              caller.complete(Thread.currentThread());
              assertThatThrownBy(() -> seats.book(List.of(1, 2), this::mustNotRun))
                  .isInstanceOf(PaddockInterruptedException.class);
              assertThat(Thread.interrupted()).isTrue();
            });
    await().atMost(LIMIT).until(() -> Collections.frequency(requests, "seat:2") > 1);

    caller.join().interrupt();

    assertThat(call).succeedsWithin(LIMIT);
    assertThat(held()).containsExactly("seat:2");
  }

  @Test
  @Tag("ci")
  void lockLostDuringTheWaitForAnother_keepsTheMethodFromRunning() {
    Lease rival = takeAsRival("seat:2");
    var call = startAndAwaitLock("seat:1", () -> seats.book(List.of(1, 2), this::mustNotRun));

    DirectLeaseOps.expire(lease("seat:1"));
    rival.release();

    assertThat(call)
        .failsWithin(LIMIT)
        .withThrowableThat()
        .withCauseInstanceOf(IllegalStateException.class)
        .withMessageContaining("\"seat:1\" was lost while the call waited");
    assertThat(held()).isEmpty();
  }

  @Test
  @Tag("ci")
  void lossOfAnyLock_interruptsTheMethod() {
    for (String lost : List.of("seat:1", "seat:2", "seat:3")) {
      seats.bookUntilLost(
          List.of(1, 2, 3),
          () -> {
            DirectLeaseOps.expire(lease(lost));
            awaitInterrupt();
          });

      assertThat(Thread.interrupted()).isFalse();
    }
  }

  @Test
  @Tag("ci")
  void lossInANestedCall_interruptsTheCaller_onlyIfItHeldThatLockToo() {
    for (int lost : List.of(2, 1)) {
      Runnable lose =
          () -> {
            DirectLeaseOps.expire(lease("seat:" + lost));
            awaitInterrupt();
          };
      seats.bookOne(
          1,
          () -> {
            seats.bookUntilLost(List.of(1, 2), lose);
            assertThat(Thread.interrupted()).as("after losing %d", lost).isEqualTo(lost == 1);
          });
    }
  }

  @Test
  @Tag("ci")
  void currentLease_isEmpty_exceptInANestedCallWithOneKey() {
    seats.bookOne(
        1,
        () ->
            seats.book(
                List.of(1, 2),
                () -> {
                  assertThat(CurrentLease.get()).isEmpty();
                  seats.bookOne(2, () -> assertThat(CurrentLease.get()).contains(lease("seat:2")));
                }));

    assertThat(requests).containsExactly("seat:1", "seat:2");
  }

  @Test
  @Tag("ci")
  void method_countsAsLocked_soThatItBypassesNearCaches() {
    seats.book(List.of(1, 2), () -> assertThat(LeaseStack.isAnyLeaseHeld()).isTrue());

    assertThat(LeaseStack.isAnyLeaseHeld()).isFalse();
  }

  @Test
  @Tag("ci")
  void nestedCall_releasesOnlyItsOwnLocks_whetherItRunsOrFails() {
    takeAsRival("seat:4");

    seats.book(
        List.of(1, 2),
        () -> {
          seats.bookNow(List.of(2, 3), () -> assertThat(held()).contains("seat:3"));
          assertThatThrownBy(() -> seats.bookNow(List.of(2, 3, 4), this::mustNotRun))
              .isInstanceOf(LeaseTimeoutException.class);
          assertThat(held()).containsExactly("seat:1", "seat:2", "seat:4");
        });

    assertThat(held()).containsExactly("seat:4");
  }

  @Test
  @Tag("ci")
  void ownTransaction_commitsUnderAllLocks() {
    List<String> heldAfterCommit = new ArrayList<>();
    TransactionSynchronization probe =
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            heldAfterCommit.addAll(held());
          }
        };

    seats.swap(2, 1, () -> TransactionSynchronizationManager.registerSynchronization(probe));

    assertThat(heldAfterCommit).containsExactly("seat:1", "seat:2");
    assertThat(held()).isEmpty();
  }

  @Test
  @Tag("ci")
  void callersTransaction_keepsAllLocksOfACallThatRan_andNoneOfOneThatFailed() {
    takeAsRival("seat:5");

    inTransaction(() -> {
      seats.swap(1, 2, () -> {});
      seats.swap(3, 2, () -> {});
      assertThatThrownBy(() -> seats.bookNow(List.of(3, 4, 5), this::mustNotRun))
          .isInstanceOf(LeaseTimeoutException.class);
      seats.bookOne(3, () -> {});
      assertThat(held()).containsExactly("seat:1", "seat:2", "seat:3", "seat:5");
    });

    assertThat(requests).containsOnlyOnce("seat:2", "seat:3");
    assertThat(held()).containsExactly("seat:5");
  }

  @Test
  @Tag("ci")
  void transactionWithRoomForOnlySomeLocks_keepsNone() {
    inTransaction(() -> {
      SharedLease filler = new SharedLease(lock, takeAsRival("filler"));
      TransactionLeases.getOrRegister().tryKeep(Collections.nCopies(49_998, filler), Duration.ZERO);
      var _ = filler.leave();

      assertThatThrownBy(() -> seats.book(List.of(1, 2, 3), this::mustNotRun))
          .hasMessageContaining("more than 50000 locks");
      assertThat(held()).containsExactly("filler");

      seats.book(List.of(1, 2), () -> {});
      assertThat(held()).containsExactly("filler", "seat:1", "seat:2");
    });
  }

  @Test
  @Tag("ci")
  void shutdown_waitsForACallThatHasSomeOfItsLocks() throws InterruptedException {
    Lease rival = takeAsRival("seat:2");
    var call = startAndAwaitLock("seat:1", () -> seats.book(List.of(1, 2), () -> {}));
    await().atMost(LIMIT).until(() -> Collections.frequency(requests, "seat:2") > 1);
    Thread closer = new Thread(context::close);

    LeasedApplication.startAndAwaitWaitForCalls(closer);
    rival.release();

    assertThat(call).succeedsWithin(LIMIT);
    closer.join();
  }
}
