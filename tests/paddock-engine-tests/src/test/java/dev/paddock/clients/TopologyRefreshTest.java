/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.redis.internal.TopologyRefresh;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** How often both clients read a cluster's topology, in virtual time. */
final class TopologyRefreshTest {
  private final VirtualEnvironment environment = new VirtualEnvironment(1);
  private final AtomicInteger reads = new AtomicInteger();
  private final TopologyRefresh refresh =
      TopologyRefresh.withBlockingReader(
          environment, environment.executor(), reads::incrementAndGet);

  private int readsWhileCommandsFail(Duration time) {
    reads.set(0);
    for (long millis = 0; millis < time.toMillis(); millis += 10) {
      refresh.request();
      environment.advance(Duration.ofMillis(10));
    }
    return reads.get();
  }

  @Test
  void topologyRefreshes_backOffWhileCommandsKeepFailing_andSpeedUpAfterAQuietPeriod() {
    assertThat(readsWhileCommandsFail(Duration.ofMinutes(1))).isBetween(60, 120);

    environment.advance(Duration.ofSeconds(2));
    assertThat(readsWhileCommandsFail(Duration.ofMillis(200))).isEqualTo(2);
  }
}
