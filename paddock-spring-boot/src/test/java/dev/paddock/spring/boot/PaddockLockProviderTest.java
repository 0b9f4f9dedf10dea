/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseEvent;
import dev.paddock.LeaseLock;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how long the ShedLock adapter retries while the store stays down. */
final class PaddockLockProviderTest {
  @ParameterizedTest
  @CsvSource({"PT0S, 10", "PT1M, 30", "PT1H, 60"})
  void lock_whileRedisIsDown_retriesForHalfOfLockAtLeastFor_between10And60Seconds(
      Duration atLeast, int limitSeconds) {
    AtomicLong now = new AtomicLong();
    AtomicInteger failures = new AtomicInteger();
    RealTimeEnvironment environment = RealTimeEnvironment.create();
    InMemoryRedis redis = new InMemoryRedis(environment);
    try (LeaseLock leases =
        LeaseLock.newBuilder()
            .environment(environment)
            .store((env, options) -> RedisLeaseStore.open(redis, env, options))
            .listener(event -> {
              if (event instanceof LeaseEvent.StoreFailed failed
                  && failed.operation().equals("ACQUIRE")) {
                // The first attempt ends just before the retry limit, and the second exactly at
                // the limit.
                now.set(
                    Duration.ofSeconds(limitSeconds).toNanos() - 2 + failures.incrementAndGet());
              }
            })
            .build()) {
      redis.setInterceptor(request -> RequestFate.NOT_SENT);
      var job = new LockConfiguration(Instant.now(), "job", Duration.ofHours(2), atLeast);

      assertThatThrownBy(() -> new PaddockLockProvider(leases, "", now::get).lock(job))
          .isInstanceOf(LockException.class);
      assertThat(failures).hasValue(2);
    }
  }
}
