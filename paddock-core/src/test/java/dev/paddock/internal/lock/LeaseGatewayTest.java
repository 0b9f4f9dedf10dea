/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.StoreException;
import dev.paddock.internal.DeadlineTimer;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.StillEnvironment;
import dev.paddock.internal.StoreFailures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class LeaseGatewayTest {
  private static StoreException failureAfter(Throwable error) {
    return failureAfter(error, "job");
  }

  private static StoreException failureAfter(Throwable error, String lockName) {
    CompletableFuture<StoreException> failure = new CompletableFuture<>();
    new LeaseGateway(
            null,
            new DeadlineTimer(new StillEnvironment(), 1_000_000),
            EventDispatcher.ofLeases(List.of()),
            OptionWording.PLAIN_JAVA,
            1,
            System::nanoTime)
        .call(
            "ACQUIRE",
            lockName,
            () -> CompletableFuture.failedFuture(error),
            (reply, reported) -> failure.complete(reported),
            null);
    return failure.getNow(null);
  }

  static List<Throwable> lackOfMemory() {
    Throwable error = new OutOfMemoryError("Cannot reserve 4194304 bytes of direct buffer memory");
    return List.of(
        new IllegalStateException(error),
        StoreFailures.unknownOutcome("the connection broke", error),
        StoreFailures.unknownOutcome("ACQUIRE of the lease job failed", error),
        StoreFailures.unknownOutcome("io.netty.util.internal.OutOfDirectMemoryError: failed"));
  }

  @ParameterizedTest
  @MethodSource("lackOfMemory")
  void failure_forLackOfMemory_namesTheJvmAndTheFlag(Throwable error) {
    StoreException failure = failureAfter(error);

    assertThat(failure.getMessage())
        .containsOnlyOnce("ACQUIRE of the lease job")
        .containsOnlyOnce("This JVM has run out of memory")
        .contains("-XX:MaxDirectMemorySize");
    assertThat(failure.getCause()).isSameAs(error);
    assertThat(failure.mayHaveHappened()).isTrue();
  }

  @Test
  void failure_ofALockThatIsNamedAfterTheError_getsNoAdviceOnMemory() {
    String name = "alert:java.lang.OutOfMemoryError";

    assertThat(
            List.of(
                new IllegalStateException(),
                StoreFailures.noEffect("no connection"),
                StoreFailures.noEffect("ConnectionLoss for /paddock/leases/" + name)))
        .allSatisfy(
            error -> assertThat(failureAfter(error, name)).hasMessageNotContaining("This JVM"));
  }

  @Test
  void failure_ofARedisThatIsOutOfMemory_isPassedOnUnchanged() {
    StoreException refusal = StoreFailures.noEffect("ACQUIRE of the lease job: OOM not allowed");

    assertThat(failureAfter(refusal)).isSameAs(refusal);
  }
}
