/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.VirtualEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Tests which thread completes an asynchronous {@code @Leased} call, and what cancelling it does.
 */
@ExtendWith(OutputCaptureExtension.class)
final class LeasedAsyncIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private static RedisServerProcess server;

  static class Jobs {
    @Leased(value = "blocking", whenHeld = Leased.WhenHeld.SKIP)
    public String blocking() {
      return "ran";
    }

    @Leased(value = "stage", waitTime = "10s")
    public CompletableFuture<String> stage(CompletableFuture<String> work) {
      return work;
    }

    @Leased(value = "future", waitTime = "10s")
    public Future<String> future(Future<String> work) {
      return work;
    }

    @Leased(value = "flux", waitTime = "10s")
    public Flux<String> flux(CompletableFuture<String> work) {
      return Mono.fromFuture(work).flux();
    }

    @Leased(value = "hourly", waitTime = "1h", atLeastFor = "1h")
    public CompletableFuture<Integer> hourlyStage(AtomicInteger starts) {
      return CompletableFuture.completedFuture(starts.incrementAndGet());
    }

    @Leased(value = "hourly", waitTime = "1h", atLeastFor = "1h")
    public Mono<Integer> hourlyMono(AtomicInteger starts) {
      return Mono.just(starts.incrementAndGet());
    }
  }

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static void run(UnaryOperator<ApplicationContextRunner> setup, Consumer<Jobs> test) {
    setup
        .apply(Contexts.runner(server.port()).withBean(Jobs.class))
        .run(context -> test.accept(context.getBean(Jobs.class)));
  }

  @Test
  void continuation_afterASuccessOrAFailure_canCallABlockingLeasedMethod() {
    run(
        // A busy machine must not look like an outage.
        runner -> runner.withPropertyValues("paddock.command-timeout=30s"),
        jobs -> {
          List<Function<CompletableFuture<String>, CompletableFuture<?>>> methods =
              List.of(
                  jobs::stage,
                  work -> (CompletableFuture<?>) jobs.future(work),
                  work -> jobs.flux(work).collectList().toFuture());
          for (var method : methods) {
            CompletableFuture<String> succeeding = new CompletableFuture<>();
            var next = method.apply(succeeding).thenApply(value -> jobs.blocking());
            succeeding.complete("done");
            assertThat(next).succeedsWithin(LIMIT).isEqualTo("ran");

            CompletableFuture<String> failing = new CompletableFuture<>();
            next = method.apply(failing).handle((value, error) -> jobs.blocking());
            failing.completeExceptionally(new IOException("disk"));
            assertThat(next).succeedsWithin(LIMIT).isEqualTo("ran");
          }
        });
  }

  @Test
  void asyncCallCancelledWhileAcquiringTheLock_neverRunsItsMethod_andLeavesTheLockFree(
      CapturedOutput log) {
    VirtualEnvironment env = new VirtualEnvironment(1);
    LeaseStore store =
        env.await(
            RedisLeaseStore.openAsync(
                new InMemoryRedis(env).connect("here", env), env, new StoreOptions(LIMIT, LIMIT)),
            LIMIT);
    LeaseLock lock =
        LeaseLock.newBuilder().store((environment, options) -> store).environment(env).build();
    AtomicInteger starts = new AtomicInteger();
    run(
        runner -> runner.withBean(LeaseLock.class, () -> lock),
        jobs -> {
          Lease held =
              env.await(lock.tryAcquireAsync("hourly", LeaseOptions.defaults()), LIMIT)
                  .orElseThrow();
          CompletableFuture<Integer> waiting = jobs.hourlyStage(starts);
          Disposable subscription = jobs.hourlyMono(starts).subscribe();
          env.run();
          waiting.cancel(true);
          subscription.dispose();
          env.await(held.releaseAsync(), LIMIT);

          Disposable granted = jobs.hourlyMono(starts).subscribe();
          env.runUntil(() -> !lock.held().isEmpty(), LIMIT);
          granted.dispose();
          env.run();

          // The lock is granted while the caller's callback is still handling the timeout.
          CompletableFuture<Integer> timedOut = jobs.hourlyStage(starts);
          var _ = timedOut.whenComplete((value, error) -> env.run());
          timedOut.completeExceptionally(new TimeoutException());

          assertThat(env.await(jobs.hourlyStage(starts), LIMIT)).isEqualTo(1);
          assertThat(log).doesNotContain("onErrorDropped");
        });
  }
}
