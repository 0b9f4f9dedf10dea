/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.docs;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOutcome;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

/** The leader election recipe, with two candidates on a real Redis. */
final class CandidateIT {
  /** One run of the leader's work, which blocks until the test completes {@code end}. */
  private record Step(LeaseLock by, Lease lease, CompletableFuture<Void> end) {}

  private final BlockingQueue<Step> steps = new LinkedBlockingQueue<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  @Test
  void election_leaderStopsFailsOrLosesItsLease_electsAgainWithAGreaterToken() throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start();
        LeaseLock one = connect(server);
        LeaseLock two = connect(server)) {
      Future<?> firstCandidate = campaign(one);
      Step first = next();
      Future<?> secondCandidate = campaign(two);
      first.end().complete(null);
      assertThat(next().lease()).as("a leader stays").isSameAs(first.lease());

      firstCandidate.cancel(true);
      Step afterStop = nextLeader(first);
      assertThat(afterStop.by()).isSameAs(two);

      afterStop.end().completeExceptionally(new IOException("a step fails"));
      Step afterFailure = nextLeader(afterStop);
      assertThat(afterStop.lease().outcome()).contains(LeaseOutcome.RELEASED);

      server.console().command("DEL", StoredForm.leaseKey("leader"));
      assertThat(afterFailure.lease().extend()).isEqualTo(ExtensionOutcome.LOST);
      afterFailure.end().complete(null);
      Step afterLoss = nextLeader(afterFailure);

      secondCandidate.cancel(true);
      threads.shutdown();
      assertThat(threads.awaitTermination(60, SECONDS)).as("both have stopped").isTrue();
      assertThat(afterLoss.lease().outcome()).contains(LeaseOutcome.RELEASED);
      assertThat(steps).isEmpty();
    } finally {
      threads.shutdownNow();
    }
  }

  private static LeaseLock connect(RedisServerProcess server) {
    return LeaseLock.newBuilder().store(LettuceRedis.leases(server.uri())).build();
  }

  private Future<?> campaign(LeaseLock lock) {
    return threads.submit(() -> {
      Candidate.campaign(
          lock,
          lease -> {
            Step step = new Step(lock, lease, new CompletableFuture<>());
            steps.add(step);
            step.end().get();
          });
      return null;
    });
  }

  private Step next() throws InterruptedException {
    Step step = steps.poll(60, SECONDS);
    assertThat(step).as("a leader's step").isNotNull();
    return step;
  }

  private Step nextLeader(Step before) throws InterruptedException {
    Step step = next();
    assertThat(before.lease().isValid()).isFalse();
    assertThat(step.lease().fencingToken()).isGreaterThan(before.lease().fencingToken());
    return step;
  }
}
