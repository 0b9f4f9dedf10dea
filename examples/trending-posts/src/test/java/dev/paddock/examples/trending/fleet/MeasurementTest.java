/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class MeasurementTest {
  @Test
  void request_countsAsARefreshOnlyIfItQueriedTheDatabaseWhileTheValueWasCached() {
    Answer missedBeforeTheFill = new Answer(990, 300, 200, OptionalLong.of(1_010));
    Answer slowHit = new Answer(2_000, 5_000, 200, OptionalLong.empty());
    Answer quickRefresh = new Answer(9_000, 2, 200, OptionalLong.of(9_001));
    Answer missedAtExpiry = new Answer(10_990, 400, 200, OptionalLong.of(11_005));

    Measurement measurement =
        new Measurement(
            Variant.EARLY_REFRESH,
            List.of(missedBeforeTheFill, slowHit, quickRefresh, missedAtExpiry),
            List.of(new Measurement.Cached(1_000, 11_000)),
            3);

    assertThat(measurement.refreshing()).containsExactly(quickRefresh);
    assertThat(measurement.percentile(1)).isEqualTo(300);
    assertThat(measurement.percentile(99)).isEqualTo(5_000);
  }
}
