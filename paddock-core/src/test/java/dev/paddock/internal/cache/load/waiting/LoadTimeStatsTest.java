/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoadTimeStatsTest {
  @ParameterizedTest
  @CsvSource({"7, 7", "1500 2, 1500", "2 1500 3, 3", "1 2 3 4 900, 4"})
  void usualLoadTime_isTheUpperQuartile(String loads, long usual) {
    LoadTimeStats stats = new LoadTimeStats();

    Stream.of(loads.split(" ")).mapToLong(Long::parseLong).forEach(stats::add);

    assertThat(stats.usualLoadMillis()).isEqualTo(usual);
  }
}
