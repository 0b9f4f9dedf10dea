/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

final class DurationsTest {
  @ParameterizedTest
  @CsvSource({
    "1min,PT1M",
    "5 min,PT5M",
    "1h30m,PT90M",
    "PT1M,PT1M",
    "p1dt2h,PT26H",
    "' 2 Hours ',PT2H",
    "5d,P5D",
    ".5s,PT0.5S",
    "0.28 ms,PT0.00028S",
    "250µs,PT0.00025S",
    "5\u00a0s,PT5S",
    "9 min 47 s,PT587S",
    "0,PT0S"
  })
  void duration_inCommonNotations_isParsed(String text, Duration expected) {
    assertThat(new Durations().convert(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "5",
        "1h30",
        "1,5s",
        "1 500ms",
        "1s1s",
        "1.2.3s",
        "1 month",
        "P1M",
        "PT-1S",
        "-PT1S",
        "1e3ms",
        "99999999999999d",
        "P999999D",
        "١s"
      })
  void ambiguousOrMalformed_isRejected(String text) {
    assertThatExceptionOfType(TypeConversionException.class)
        .isThrownBy(() -> new Durations().convert(text))
        .withMessageContaining("\"" + text + "\"");
  }

  @Test
  void formattedDuration_parsesBack() {
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      Duration duration = Duration.ofMillis(random.nextLong(1L << random.nextInt(36)));
      String text = Durations.format(duration);

      assertThat(Durations.format(new Durations().convert(text))).isEqualTo(text);
      assertThat(new Durations().convert(duration.toString())).isEqualTo(duration);
    }
  }
}
