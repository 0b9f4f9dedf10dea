/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class JitterTest {
  @Test
  void manyKeysOfOneTtl_expireEvenlyOverTheJitter() {
    SplittableRandom random = new SplittableRandom(7);
    int keys = 100_000;
    long ttl = 300_000;
    int[] expiries = new int[301];
    for (int i = 0; i < keys; i++) {
      expiries[(int) (EntryFactory.applyJitter(ttl, 0.1, random.nextDouble()) / 1_000)]++;
    }
    // A jitter of 10% spreads the expiries over the last 30 s, at about 3,333 per second.
    for (int second = 0; second <= 300; second++) {
      if (second >= 270 && second < 300) {
        assertThat(expiries[second]).as("second %s", second).isBetween(3_000, 3_700);
      } else {
        assertThat(expiries[second]).as("second %s", second).isLessThan(10);
      }
    }
  }

  @Test
  void jitteredTtl_neverExceedsTheTtl_norFallsBelowOneMillisecond() {
    assertThat(EntryFactory.applyJitter(1_000, 0, 0.99)).isEqualTo(1_000);
    assertThat(EntryFactory.applyJitter(1_000, 0.5, 0)).isEqualTo(1_000);
    assertThat(EntryFactory.applyJitter(1_000, 0.5, 0.999_999)).isEqualTo(500);
    assertThat(EntryFactory.applyJitter(1, 0.5, 0.99)).isEqualTo(1);
  }
}
