/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HistogramTest {
  @ParameterizedTest
  @ValueSource(longs = {0, 1, 255, 256, 257, 1_000, 65_536, 86_400_000, Long.MAX_VALUE / 1_000_000})
  void record_roundsUpByLessThanOnePercent(long millis) {
    Histogram times = new Histogram();
    times.record(millis);
    assertThat(times.percentile(99)).isBetween(millis, millis + millis / 128);
  }

  @Test
  void percentile_ofMergedHistograms_ignoresOnlyTheSlowestHundredth() {
    Histogram fast = new Histogram();
    Histogram slow = new Histogram();
    for (int millis = 1; millis <= 200; millis++) {
      (millis <= 150 ? fast : slow).record(millis);
    }
    fast.add(slow);
    assertThat(fast.count()).isEqualTo(200);
    assertThat(fast.percentile(99)).isEqualTo(198);
  }
}
