/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.LeaseRun;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockLockProvider;
import dev.paddock.spring.boot.PaddockLockRegistry;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Leased calls on a lock that their caller already holds. */
@Timeout(60)
final class NestedLeasedIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static RedisServerProcess server;
  private static ConfigurableApplicationContext context;
  private static LeaseLock leases;
  private static Jobs jobs;

  static class Jobs {
    @Leased(value = "job", key = "#p0", interruptOnLoss = true, whenHeld = Leased.WhenHeld.FAIL)
    public <T> T interruptible(String key, Supplier<T> work) {
      return work.get();
    }

    @Leased(value = "job", key = "#p0", whenHeld = Leased.WhenHeld.SKIP)
    public <T> T blocking(String key, Supplier<T> work) {
      return work.get();
    }

    @Leased(value = "job", key = "#p0", waitTime = "1h", whenHeld = Leased.WhenHeld.FAIL)
    public <T> T waiting(String key, Supplier<T> work) {
      return work.get();
    }

    @Leased(value = "job", key = "#p0", atLeastFor = "1h", whenHeld = Leased.WhenHeld.SKIP)
    public <T> T hourly(String key, Supplier<T> work) {
      return work.get();
    }

    @Leased(value = "job", key = "#p0", whenHeld = Leased.WhenHeld.SKIP)
    public <T> CompletableFuture<T> stage(String key, Supplier<CompletableFuture<T>> work) {
      return work.get();
    }

    @Leased(value = "job", key = "#p0", interruptOnLoss = true, whenHeld = Leased.WhenHeld.SKIP)
    public <T> Future<T> future(String key, Future<T> work) {
      return work;
    }

    @Leased(value = "job", key = "#p0", whenHeld = Leased.WhenHeld.SKIP)
    public <T> Mono<T> mono(String key, Supplier<Mono<T>> work) {
      return work.get();
    }
  }

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    SpringApplication application = new SpringApplication(Contexts.autoConfigurations());
    application.addPrimarySources(List.of(Jobs.class));
    application.setWebApplicationType(WebApplicationType.NONE);
    // A busy machine must not look like an outage.
    context =
        application.run("--spring.data.redis.url=" + server.uri(), "--paddock.command-timeout=30s");
    leases = context.getBean(LeaseLock.class);
    jobs = context.getBean(Jobs.class);
  }

  @AfterAll
  static void stop() {
    context.close();
    server.close();
  }

  private static Lease current() {
    return CurrentLease.get().orElseThrow();
  }

  private static Mono<Lease> leaseInContext() {
    return Mono.deferContextual(view -> Mono.just(view.get(Lease.class)));
  }

  private static boolean isHeld(String key) {
    return leases.inspect("job:" + key).join().nodes().get(0).owner() != null;
  }

  private static void lose(Lease lease) {
    server.console().command("DEL", StoredForm.leaseKey(lease.name()));
    assertThat(lease.extend()).isEqualTo(ExtensionOutcome.LOST);
  }

  @Test
  void nestedCallsForTheSameLock_reuseTheOuterLeaseWithoutReleasingIt() {
    jobs.blocking(
        "a",
        () -> {
          Lease outer = current();
          assertThat(jobs.blocking("a", () -> jobs.blocking("a", () -> current()))).isSameAs(outer);
          assertThat(jobs.waiting("a", () -> current())).isSameAs(outer);
          assertThat(jobs.hourly("a", () -> current())).isSameAs(outer);
          assertThat(jobs.blocking("b", () -> current().name())).isEqualTo("job:b");
          assertThat(jobs.blocking("b", () -> jobs.blocking("a", () -> current()))).isSameAs(outer);
          assertThatThrownBy(() -> jobs.blocking("a", () -> List.of().get(0)))
              .isInstanceOf(IndexOutOfBoundsException.class);
          assertThat(CompletableFuture.supplyAsync(() -> jobs.blocking("a", () -> "other thread")))
              .succeedsWithin(LIMIT)
              .isNull();
          assertThat(current()).isSameAs(outer);
          assertThat(outer.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
          return null;
        });

    assertThat(CurrentLease.get()).isEmpty();
    assertThat(isHeld("a")).isFalse();
  }

  @Test
  void nestedCalls_afterTheLeaseWasLost_fail() {
    jobs.blocking(
        "lost",
        () -> {
          Future<String> running = jobs.future("lost", new FutureTask<>(() -> "never run"));
          lose(current());
          await().atMost(LIMIT).until(running::isCancelled);

          String message = "\"job:lost\" was lost";
          assertThatThrownBy(() -> jobs.blocking("lost", () -> "ran"))
              .isInstanceOf(IllegalStateException.class)
              .hasMessageContaining(message);
          assertThat(jobs.stage("lost", () -> completedFuture("ran")))
              .failsWithin(LIMIT)
              .withThrowableThat()
              .withMessageContaining(message);
          assertThatThrownBy(jobs.mono("lost", () -> Mono.just("ran"))::block)
              .hasMessageContaining(message);
          return null;
        });
  }

  /**
   * Deletes each lease in Redis, and waits for the resulting interrupt. Leaves the thread
   * interrupted.
   */
  private static boolean loseAndStop(Lease... held) {
    for (Lease lease : held) {
      server.console().command("DEL", StoredForm.leaseKey(lease.name()));
      var _ = lease.extendAsync();
      assertThatThrownBy(new CountDownLatch(1)::await).isInstanceOf(InterruptedException.class);
    }
    Thread.currentThread().interrupt();
    return true;
  }

  private static boolean isInterruptedAfter(String key, Supplier<Boolean> nested) {
    return jobs.interruptible(key, nested) && Thread.currentThread().isInterrupted();
  }

  @Test
  void lostLease_interruptsTheOuterCall_onlyIfItHeldThatLeaseAndSetInterruptOnLoss() {
    Supplier<Boolean> nested = () -> isInterruptedAfter("stop", () -> loseAndStop(current()));
    assertThat(jobs.interruptible("stop", nested)).as("same lock").isTrue();
    assertThat(jobs.blocking("stop", nested)).as("no interruptOnLoss").isFalse();
    assertThat(jobs.interruptible("kept", nested)).as("outer lease kept").isFalse();

    LeaseRun<Boolean> run =
        leases.callIfAcquired(
            "job:outer",
            LeaseOptions.defaults().interruptOnLoss(),
            outer -> isInterruptedAfter("stop", () -> loseAndStop(outer, current())));
    assertThat(run.value()).as("both leases lost").isTrue();
    assertThat(Thread.interrupted()).isFalse();
  }

  @Test
  void nestedWork_thatOutlivesTheOuterCall_keepsTheLeaseUntilItEnds() {
    CompletableFuture<String> stage = new CompletableFuture<>();
    FutureTask<String> task = new FutureTask<>(() -> "task");
    CompletableFuture<String> value = new CompletableFuture<>();
    List<Future<String>> results =
        jobs.blocking(
            "long",
            () ->
                List.of(
                    jobs.stage("long", () -> stage),
                    jobs.future("long", task),
                    jobs.mono("long", () -> Mono.fromFuture(value)).toFuture()));

    List<Runnable> endings =
        List.of(() -> stage.complete("stage"), task, () -> value.complete("mono"));
    for (int i = 0; i < endings.size(); i++) {
      assertThat(isHeld("long")).isTrue();
      endings.get(i).run();
      assertThat(results.get(i)).succeedsWithin(LIMIT).isNotNull();
    }
    assertThat(isHeld("long")).isFalse();
  }

  @Test
  void publishers_findTheOuterLeaseInTheContextOrOnTheCallingThread() {
    Mono<Lease> inner = jobs.mono("p", NestedLeasedIT::leaseInContext);
    Mono<Lease> throughAnother =
        jobs.mono("q", () -> inner.subscribeOn(Schedulers.boundedElastic()));
    assertThat(
            jobs.mono("p", () -> leaseInContext().zipWith(throughAnother, Object::equals)).block())
        .isTrue();

    jobs.blocking(
        "p",
        () -> {
          assertThat(inner.block()).isSameAs(current());
          assertThat(
                  jobs.mono("p", NestedLeasedIT::leaseInContext)
                      .subscribeOn(Schedulers.boundedElastic())
                      .block())
              .isSameAs(current());
          assertThat(jobs.stage("q", () -> jobs.stage("p", () -> completedFuture(current()))))
              .succeedsWithin(LIMIT)
              .isSameAs(current());
          return null;
        });
    assertThat(isHeld("p")).isFalse();
  }

  @Test
  void nestedPublisher_subscribedAfterTheOuterCall_acquiresAnew_orTimesOutIfStillLocked() {
    Supplier<Mono<Boolean>> inner =
        () -> jobs.mono("late", () -> leaseInContext().map(Lease::isValid));

    assertThat(jobs.blocking("late", inner).block()).isTrue();
    assertThatThrownBy(jobs.hourly("late", inner)::block)
        .isInstanceOf(LeaseTimeoutException.class)
        .hasMessageContaining("job:late");
  }

  @Test
  void leasedCallUnderAShedLockOrRegistryLock_keepsTheSharedLeaseAfterUnlock() {
    SimpleLock shedLock =
        new PaddockLockProvider(leases)
            .lock(new LockConfiguration(Instant.now(), "job:shed", LIMIT, Duration.ZERO))
            .orElseThrow();
    assertShared("shed", shedLock::unlock);

    Lock lock = new PaddockLockRegistry(leases, "job").obtain("registry");
    lock.lock();
    assertShared("registry", lock::unlock);
  }

  private static void assertShared(String key, Runnable unlock) {
    assertThat(jobs.blocking(key, () -> current())).isSameAs(current());
    CompletableFuture<String> work = new CompletableFuture<>();
    CompletableFuture<String> result = jobs.stage(key, () -> work);
    unlock.run();
    assertThat(isHeld(key)).isTrue();
    work.complete("done");
    assertThat(result).succeedsWithin(LIMIT).isEqualTo("done");
    assertThat(isHeld(key)).isFalse();
  }

  @Test
  void leasedCallInsideCallIfAcquired_sharesTheLeaseUntilBothHaveEnded() {
    CompletableFuture<String> work = new CompletableFuture<>();
    LeaseRun<CompletableFuture<String>> run =
        leases.callIfAcquired(
            "job:own",
            LeaseOptions.defaults(),
            lease -> {
              assertThat(jobs.blocking("own", () -> current())).isSameAs(lease);
              return jobs.stage("own", () -> work);
            });

    assertThat(isHeld("own")).isTrue();
    work.complete("done");
    assertThat(run.value()).succeedsWithin(LIMIT).isEqualTo("done");
    assertThat(isHeld("own")).isFalse();

    assertThat(
            leases.callIfAcquiredAsync(
                "job:own",
                LeaseOptions.defaults(),
                lease -> jobs.stage("own", () -> completedFuture("nested"))))
        .succeedsWithin(LIMIT)
        .isEqualTo(new LeaseRun<>(true, "nested", LeaseOutcome.RELEASED));
    assertThat(isHeld("own")).isFalse();
  }

  @Test
  void leasedCallInsideRunIfAcquired_failsIfTheLeaseWasLost_reacquiresIfReleased() {
    leases.runIfAcquired(
        "job:gone",
        LeaseOptions.defaults(),
        lease -> {
          lose(lease);
          assertThatThrownBy(() -> jobs.blocking("gone", () -> "ran"))
              .hasMessageContaining("\"job:gone\" was lost");
        });
    leases.runIfAcquired(
        "job:gone",
        LeaseOptions.defaults(),
        lease -> {
          lease.release();
          assertThat(jobs.blocking("gone", () -> current())).isNotNull().isNotSameAs(lease);
        });
  }

  @Test
  void shedLockJobInsideALeasedCall_runsUnderItsLeaseOrFailsIfThatWasLost() {
    PaddockLockProvider provider = new PaddockLockProvider(leases);
    LockConfiguration job = new LockConfiguration(Instant.now(), "job:inner", LIMIT, Duration.ZERO);

    jobs.blocking(
        "inner",
        () -> {
          SimpleLock lock = provider.lock(job).orElseThrow();
          lock.extend(Duration.ofHours(1), Duration.ZERO).orElseThrow().unlock();
          assertThat(current().remaining()).isGreaterThan(Duration.ofMinutes(50));
          assertThat(isHeld("inner")).isTrue();
          return null;
        });
    assertThat(isHeld("inner")).isFalse();

    jobs.blocking(
        "inner",
        () -> {
          lose(current());
          assertThatThrownBy(() -> provider.lock(job))
              .isInstanceOf(LockException.class)
              .hasMessageContaining("job:inner");
          return null;
        });
  }

  @Test
  void leasedCall_whileHoldingTheSameLockNameOnAnotherRedis_acquiresItsOwnLock() {
    try (RedisServerProcess second = RedisServerProcess.start();
        LeaseLock elsewhere = LeaseLock.connect(second.uri())) {
      Lock lock = new PaddockLockRegistry(elsewhere, "job").obtain("twin");
      lock.lock();
      try {
        assertThat(jobs.blocking("twin", () -> isHeld("twin"))).isTrue();
      } finally {
        lock.unlock();
      }
    }
  }
}
