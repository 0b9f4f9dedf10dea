/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.LongSummaryStatistics;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
  @Test
  void delays_repeatedFailures_doubleUpToTheLimitUntilReset() {
    Backoff backoff = new Backoff(20, 100);

    assertThat(LongStream.generate(backoff::nextNanos).limit(5))
        .containsExactly(20L, 40L, 80L, 100L, 100L);
    backoff.reset();
    assertThat(backoff.nextNanos()).isEqualTo(20);
  }

  @Test
  void delays_largestLimit_doNotOverflow() {
    Backoff backoff = new Backoff(3, Long.MAX_VALUE);

    assertThat(LongStream.generate(backoff::nextNanos).limit(100))
        .isSorted()
        .endsWith(Long.MAX_VALUE);
  }

  @Test
  void jitter_anyRandomBits_shortensTheDelayByUpToHalf() {
    Backoff backoff = new Backoff(100, 100);

    LongSummaryStatistics delays =
        new Random(1).longs(1_000).map(backoff::nextJitteredNanos).summaryStatistics();

    assertThat(delays.getMin()).isEqualTo(50);
    assertThat(delays.getMax()).isEqualTo(99);
  }

  @Test
  void constructor_limitBelowFirstDelay_isRejected() {
    assertThatIllegalArgumentException().isThrownBy(() -> new Backoff(100, 99));
  }
}
