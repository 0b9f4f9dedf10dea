/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class SkipWarningTest {
  @Test
  void skippedRuns_areCountedAndLoggedOnceAMinute() {
    List<String> lines = new ArrayList<>();
    AtomicLong now = new AtomicLong(-5);
    SkipWarning warning = new SkipWarning(lines::add, now::get);
    for (int second = 0; second < 120; second++) {
      warning.onSkip();
      now.addAndGet(Duration.ofSeconds(1).toNanos());
    }
    assertThat(lines)
        .satisfiesExactly(
            line -> assertThat(line).contains("(1 so far"),
            line -> assertThat(line).contains("(61 so far"));
  }
}
