/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.coordination;

import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a coordinated cache whose put returns before the value becomes readable. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class CoordinatedLatePutIT {
  private final Map<Object, Object> values = new ConcurrentHashMap<>();

  /** The number of reads that will still miss after a put. */
  private final AtomicInteger lag = new AtomicInteger();

  private Instance instance(int port) {
    return new Instance(
        port,
        Instance.manager(factory ->
            new HomeMade.Manager(name ->
                new HomeMade.InMap(name, values) {
                  @Override
                  protected @Nullable Object lookup(Object key) {
                    Object value = super.lookup(key);
                    return value != null && lag.getAndDecrement() > 0 ? null : value;
                  }
                })),
        CoordinatedCacheTck.COORDINATE);
  }

  private String waiterOf(String id, Instance loader, Instance waiter) {
    HeldQuery query = new HeldQuery(() -> "shared");
    var first = later(() -> loader.library.find(id, query));
    query.awaitRuns(1);
    var second = later(() -> waiter.library.find(id, () -> "its own"));
    Instance.awaitWaiters(1, waiter);
    query.release();
    first.join();
    return second.join();
  }

  @Test
  void waiter_valueAppearsLate_rereadsAFewTimesBeforeLoadingItself() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance here = instance(redis.port());
        Instance there = instance(redis.port())) {
      lag.set(3);
      assertThat(waiterOf("1", here, there)).isEqualTo("shared");
      lag.set(3);
      assertThat(waiterOf("2", here, here)).isEqualTo("shared");
      lag.set(10);
      assertThat(waiterOf("3", here, there)).isEqualTo("its own");
    }
  }
}
