/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spi.StoreOptions;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClusterStoreFactoryTest {
  @ParameterizedTest
  @CsvSource({
    "10000, 1000, 2000",
    "10000, 100, 1000",
    // Two silent nodes in a row must leave time to connect.
    "12000, 6000, 4000",
    // A short connect timeout must still bear a slow handshake.
    "3000, 1000, 2000",
    "500, 1000, 500"
  })
  void nodeTimeout_followsTheCommandTimeout_andFitsTheConnectTimeout(
      long connectMillis, long commandMillis, long nodeMillis) {
    var options =
        new StoreOptions(Duration.ofMillis(connectMillis), Duration.ofMillis(commandMillis));

    assertThat(ClusterStoreFactory.nodeTimeout(options)).hasMillis(nodeMillis);
  }
}
