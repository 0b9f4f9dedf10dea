/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseInspection;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A leased method holds its lease for as long as its work runs, or is rejected at startup. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
final class LeasedLifetimeIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static RedisServerProcess server;
  private static LeaseLock other;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    other = LeaseLock.newBuilder().store(server.uri()).commandTimeout(LIMIT).build();
  }

  @AfterAll
  static void stop() {
    other.close();
    server.close();
  }

  private static LeaseInspection.Node stored(String name) {
    return other.inspect(name).join().nodes().get(0);
  }

  private static void lose(Lease lease) {
    server.console().command("DEL", StoredForm.leaseKey(lease.name()));
    assertThat(lease.extend()).isEqualTo(ExtensionOutcome.LOST);
  }

  static class Jobs {
    @Leased(value = "future", whenHeld = Leased.WhenHeld.SKIP)
    public Future<String> future(Future<String> work) {
      return work;
    }

    @Leased(value = "stage", waitTime = "1m")
    public CompletableFuture<String> stage() {
      return CompletableFuture.completedFuture("ran");
    }

    @Leased(value = "mono", whenHeld = Leased.WhenHeld.SKIP)
    public Mono<String> mono(Mono<String> work) {
      return work;
    }

    @Leased(value = "flux", interruptOnLoss = true, waitTime = "10s")
    public Flux<Object> flux(Flux<Object> work) {
      return work;
    }

    @Leased(value = "blocking", interruptOnLoss = true, waitTime = "10s")
    public Object blocking(Callable<?> work) throws Exception {
      return work.call();
    }

    @Leased(value = "daily", atLeastFor = "1d")
    public String daily() {
      return "ran";
    }

    @Leased(value = "key", key = "#p0", whenHeld = Leased.WhenHeld.FAIL)
    public String key(Object key) {
      return CurrentLease.get().orElseThrow().name();
    }

    @Leased(value = "key", key = "'x' + #p0", whenHeld = Leased.WhenHeld.FAIL)
    public String joined(Object key) {
      return CurrentLease.get().orElseThrow().name();
    }
  }

  static class FinalMethod {
    @Leased("a")
    public final void work() {}
  }

  static class StaticMethod {
    @Leased("a")
    public static void work() {}
  }

  static class MisspelledKey {
    @Leased("a")
    public void fine() {}

    @Leased(value = "a", key = "#regoin", whenHeld = Leased.WhenHeld.FAIL)
    public void work(String region) {}
  }

  static class TooLong {
    @Leased(value = "a", atLeastFor = "2d")
    public void work() {}
  }

  static class TemplateInName {
    @Leased("hotel-#{#hotel}")
    public void work(String hotel) {}
  }

  static class ParameterInName {
    @Leased("'hotel-' + #hotel")
    public void work(String hotel) {}
  }

  static class TemplateInKey {
    @Leased(value = "a", key = "'#{#hotel}'", whenHeld = Leased.WhenHeld.FAIL)
    public void work(String hotel) {}
  }

  static class UnusualNames {
    @Leased(value = "#{'a#id'}-#{'b,c'.split(',').^[#this == 'c']}-#1-Jobs#id", waitTime = "10s")
    public String fixed(String id) {
      return CurrentLease.get().orElseThrow().name();
    }

    @Leased(value = "a#{#id}", key = "#id", whenHeld = Leased.WhenHeld.FAIL)
    public String keyed(String id) {
      return CurrentLease.get().orElseThrow().name();
    }
  }

  static class AtStart {
    @PostConstruct
    @Leased("a")
    public void work() {
      throw new AssertionError("ran without its lock");
    }
  }

  static class Initializing implements InitializingBean {
    @Override
    @Leased("a")
    public void afterPropertiesSet() {}
  }

  static class AtStop {
    @PreDestroy
    @Leased("a")
    public void work() {}
  }

  static class LockOnTheFactorysClient {
    @Bean
    LeaseLock lock(LettuceConnectionFactory factory) {
      RedisClient client = (RedisClient) factory.getRequiredNativeClient();
      return LeaseLock.newBuilder()
          .store(LettuceRedis.leasesUsing(client, RedisURI.create(server.uri())))
          .commandTimeout(LIMIT)
          .build();
    }
  }

  record Route(Set<String> stops) {}

  private static ApplicationContextRunner runner() {
    return Contexts.runner(server.port()).withPropertyValues("paddock.command-timeout=30s");
  }

  private static void withJobs(ThrowingConsumer<Jobs> test) {
    runner().withBean(Jobs.class).run(context -> test.accept(context.getBean(Jobs.class)));
  }

  @ParameterizedTest
  @ValueSource(
      classes = {FinalMethod.class, StaticMethod.class, MisspelledKey.class, TooLong.class})
  void finalStaticOrMisconfiguredLeasedMethod_failsAtStartup(Class<?> type) {
    runner()
        .withBean(type)
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasStackTraceContaining("@Leased on " + type.getName() + ".work()"));
  }

  private static void assertStartupFails(ApplicationContextRunner runner, String advice) {
    runner.run(context -> assertThat(context).getFailure().hasStackTraceContaining(advice));
  }

  @ParameterizedTest
  @ValueSource(classes = {TemplateInName.class, ParameterInName.class, TemplateInKey.class})
  void parameterReference_inTheLockNameOrAsATemplate_failsAtStartup(Class<?> type) {
    assertStartupFails(runner().withBean(type), "key = \"#hotel\"");
  }

  @Test
  void unusualLockNames_thatReferToNoParameter_areAccepted() {
    runner()
        .withBean(UnusualNames.class)
        .run(context -> {
          UnusualNames names = context.getBean(UnusualNames.class);
          assertThat(names.fixed("7")).isEqualTo("a#id-c-#1-Jobs#id");
          assertThat(names.keyed("7")).isEqualTo("a:7");
        });
  }

  @Test
  void leasedAnnotationOnALifecycleCallback_failsAtStartup() {
    String advice = "@EventListener(ApplicationReadyEvent.class)";
    assertStartupFails(runner().withBean(AtStart.class), advice);
    assertStartupFails(runner().withBean(Initializing.class), advice);
    assertStartupFails(
        runner().withBean(Jobs.class, Jobs::new, bean -> bean.setInitMethodName("daily")), advice);
    assertStartupFails(
        runner()
            .withBean(
                Jobs.class,
                Jobs::new,
                bean -> ((AbstractBeanDefinition) bean).setInitMethodNames("toString", "daily")),
        advice);
    assertStartupFails(runner().withBean(AtStop.class), "@EventListener(ContextClosedEvent.class)");
  }

  @Test
  void key_tooLongOrWithALineBreak_getsALockOfItsOwn() {
    String longest = "x".repeat(200 - "key:".length());
    withJobs(jobs -> {
      assertThat(jobs.key(longest)).isEqualTo("key:" + longest);
      assertThat(List.of(longest + "1", longest + "2", "a\nb", "a\rb", "a_b", "a\uD800b"))
          .map(jobs::key)
          .doesNotHaveDuplicates()
          .allMatch(name -> name.startsWith("key:"));
    });
  }

  @Test
  void futures_holdTheLeaseUntilDoneAndLeaveNoneWhenCancelled() {
    withJobs(jobs -> {
      FutureTask<String> work = new FutureTask<>(() -> "done");
      Future<String> result = jobs.future(work);
      assertThat(jobs.future(work)).succeedsWithin(LIMIT).isNull();
      work.run();
      assertThat(result).succeedsWithin(LIMIT).isEqualTo("done");
      assertThat(stored("future").owner()).isNull();

      other.runIfAcquired("stage", LeaseOptions.defaults(), lease -> jobs.stage().cancel(false));
      assertThat(jobs.stage()).succeedsWithin(LIMIT).isEqualTo("ran");
    });
  }

  @Test
  void publisher_holdsOneLeasePerSubscription() {
    withJobs(jobs -> {
      Mono<String> quick = jobs.mono(Mono.just("done"));
      assertThat(stored("mono").owner()).isNull();
      var endless = jobs.mono(Mono.never()).subscribe();
      await().atMost(LIMIT).until(() -> stored("mono").owner() != null);
      assertThat(quick.block(LIMIT)).isNull();
      endless.dispose();
      await().atMost(LIMIT).until(() -> stored("mono").owner() == null);
      assertThatThrownBy(() -> jobs.mono(Mono.error(new ArithmeticException())).block(LIMIT))
          .isInstanceOf(ArithmeticException.class);
      assertThat(quick.repeat(2).collectList().block(LIMIT)).hasSize(3);
      assertThat(jobs.flux(Flux.just(1, 2)).collectList().block(LIMIT)).containsExactly(1, 2);
    });
  }

  @Test
  void lostLease_isLoggedAndInterruptsOrCancelsTheMethod(CapturedOutput output) {
    withJobs(jobs -> {
      assertThatThrownBy(() ->
              jobs.blocking(() -> {
                server.console().command("DEL", StoredForm.leaseKey("blocking"));
                var _ = CurrentLease.get().orElseThrow().extendAsync();
                return new CountDownLatch(1).await(30, TimeUnit.SECONDS);
              }))
          .isInstanceOf(InterruptedException.class);
      await()
          .atMost(LIMIT)
          .untilAsserted(() -> assertThat(output).contains("Lease \"blocking\"", "was lost"));

      CompletableFuture<Lease> lease = new CompletableFuture<>();
      CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
      var result =
          jobs.flux(
                  Flux.deferContextual(context -> {
                    lease.complete(context.get(Lease.class));
                    return Flux.never().doOnCancel(() -> cancelled.complete(true));
                  }))
              .then()
              .toFuture();
      lose(lease.get(30, TimeUnit.SECONDS));
      assertThat(cancelled).succeedsWithin(LIMIT);
      await().atMost(LIMIT).until(result::isCancelled);
    });
  }

  @Test
  void lockKeys_areEqualForEqualArguments_andUnstableKeysAreRejected() {
    withJobs(jobs -> {
      Set<String> backwards = new LinkedHashSet<>(List.of("b", "a"));
      assertThat(jobs.key(new int[] {1, 2})).isEqualTo("key:[1, 2]");
      assertThat(jobs.key(new Route(backwards))).isEqualTo("key:Route[stops=[a, b]]");
      assertThat(jobs.joined(backwards)).isEqualTo("key:xa,b");
      assertThat(jobs.joined(List.of("z", backwards))).isEqualTo("key:xz,a,b");
      assertThat(jobs.joined(new Object[] {7, backwards})).isEqualTo("key:x7,a,b");
      assertThat(jobs.joined(Optional.of(backwards)))
          .isEqualTo(jobs.joined(Optional.of(new LinkedHashSet<>(List.of("a", "b")))));
      assertThat(jobs.key(Map.entry("a", new int[] {1}))).isEqualTo("key:a=[1]");
      assertThat(jobs.joined(7)).isEqualTo("key:x7");
      assertThatThrownBy(() -> jobs.key(null)).hasMessageContainingAll("@Leased", "is null");
      assertThatThrownBy(() -> jobs.key(List.of(new Jobs()))).hasMessageContaining("toString");
      assertThatThrownBy(() -> jobs.joined(new Jobs())).hasMessageContaining("toString");
    });
  }

  @Test
  void minimumHoldLongerThanTheRenewalLimit_keepsTheLockAfterShutdown() {
    withJobs(jobs -> assertThat(jobs.daily()).isEqualTo("ran"));
    assertThat(stored("daily").remaining()).isGreaterThan(Duration.ofHours(23));
  }

  @Test
  void shutdown_keepsLockingAvailableForRunningAndQueuedJobs() {
    CountDownLatch closing = new CountDownLatch(1);
    ThreadPoolTaskExecutor executor =
        new ThreadPoolTaskExecutor() {
          @Override
          public void shutdown() {
            closing.countDown();
            super.shutdown();
          }
        };
    executor.setWaitForTasksToCompleteOnShutdown(true);
    executor.setAwaitTerminationSeconds(30);
    List<Future<Object>> results = new ArrayList<>();
    runner()
        .withBean(Jobs.class)
        .withBean(ThreadPoolTaskExecutor.class, () -> executor)
        .run(context -> {
          Jobs jobs = context.getBean(Jobs.class);
          for (int i = 0; i < 2; i++) {
            results.add(
                executor.submit(() ->
                    jobs.blocking(() -> {
                      closing.await();
                      return CurrentLease.get().orElseThrow().extend();
                    })));
          }
        });
    assertThat(results)
        .hasSize(2)
        .allSatisfy(result ->
            assertThat(result).succeedsWithin(LIMIT).isEqualTo(ExtensionOutcome.EXTENDED));
    assertThat(stored("blocking").owner()).isNull();
  }

  @Test
  void shutdown_onJedis_stopsTheFactoryAfterRunningJobs() {
    assertJobKeepsItsLockAtShutdown(
        runner().withPropertyValues("spring.data.redis.client-type=jedis"), true);
  }

  private static void assertJobKeepsItsLockAtShutdown(
      ApplicationContextRunner runner, boolean factoryStillRuns) {
    runner
        .withBean(Jobs.class)
        .run(context -> {
          Lifecycle factory = (Lifecycle) context.getBean(RedisConnectionFactory.class);
          Thread closer = new Thread(context::close);
          Object outcome =
              context
                  .getBean(Jobs.class)
                  .blocking(() -> {
                    closer.start();
                    await()
                        .atMost(LIMIT)
                        .until(() ->
                            Arrays.toString(closer.getStackTrace())
                                .contains("LeasedShutdown.awaitCalls"));
                    assertThat(factory.isRunning()).isEqualTo(factoryStillRuns);
                    return CurrentLease.get().orElseThrow().extend();
                  });
          closer.join();
          assertThat(outcome).isEqualTo(ExtensionOutcome.EXTENDED);
        });
    assertThat(stored("blocking").owner()).isNull();
  }

  @Test
  void shutdown_ifTheLockHasItsOwnConnection_stopsTheFactoryWithoutWaiting() {
    assertJobKeepsItsLockAtShutdown(runner(), false);
  }

  /**
   * Shutdown must wait for the job before Spring destroys its executor, which would interrupt it.
   */
  @Test
  void shutdown_onJedis_waitsEarlyEvenIfTheLockHasItsOwnConnection() {
    assertJobKeepsItsLockAtShutdown(
        runner()
            .withPropertyValues(
                "spring.data.redis.client-type=jedis", "paddock.leases.uri=" + server.uri()),
        true);
  }

  @Test
  void shutdown_ifTheApplicationsLockDependsOnTheFactory_stopsItAfterRunningJobs() {
    assertJobKeepsItsLockAtShutdown(
        runner().withUserConfiguration(LockOnTheFactorysClient.class), true);
  }

  @Test
  void lockHolderNameAndFencingTokenOffset_areTakenFromProperties() {
    runner()
        .withPropertyValues("paddock.leases.holder=pod-7", "paddock.leases.token-epoch=2")
        .run(context -> {
          LeaseLock lock = context.getBean(LeaseLock.class);
          try (Lease lease = lock.tryAcquire("labelled", LeaseOptions.defaults()).orElseThrow()) {
            assertThat(stored("labelled").holder()).isEqualTo("pod-7");
            assertThat(lease.fencingToken())
                .isEqualTo(LeaseLock.tokenFloor(2) + stored("labelled").token());
          }
        });
  }
}
