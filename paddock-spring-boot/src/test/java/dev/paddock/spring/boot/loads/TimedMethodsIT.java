/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.cache.load.Caller.InterceptedCall;
import dev.paddock.testkit.RedisServerProcess;
import io.github.resilience4j.bulkhead.annotation.Bulkhead;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.github.resilience4j.timelimiter.annotation.TimeLimiter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.cache.annotation.Cacheable;

/**
 * Tests which calls Paddock recognizes as having a time limit. {@code AdaptiveWaitingTest} checks
 * how they are hedged.
 */
@Tag("ci")
final class TimedMethodsIT {
  static class Methods {
    @Cacheable("limited")
    @TimeLimiter(name = "source")
    public boolean timeLimiter() {
      return isTimed();
    }

    @Cacheable("bulkhead")
    @Bulkhead(name = "source")
    public boolean bulkhead() {
      return isTimed();
    }
  }

  interface Client {
    @Cacheable("client")
    boolean find();
  }

  @CircuitBreaker(name = "source")
  static class GuardedClient implements Client {
    @Override
    public boolean find() {
      return isTimed();
    }
  }

  private static boolean isTimed() {
    return InterceptedCall.RUNNING.get().caller().toClaimant().isTimed();
  }

  @Test
  void call_isTimedOnlyUnderACircuitBreakerOrTimeLimiter_evenBehindAnInterface() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app =
            new Instance(
                redis.port(),
                context -> context.register(Methods.class, GuardedClient.class),
                Instance.ADOPTED)) {
      assertThat(app.context.getBean(Methods.class).timeLimiter()).isTrue();
      assertThat(app.context.getBean(Client.class).find()).isTrue();
      assertThat(app.context.getBean(Methods.class).bulkhead()).isFalse();
    }
  }
}
