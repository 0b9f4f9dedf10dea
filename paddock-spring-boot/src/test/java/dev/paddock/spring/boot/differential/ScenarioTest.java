/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class ScenarioTest {
  @Test
  void parse_textOfARandomScenario_roundTrips() {
    for (long seed = 0; seed < 100; seed++) {
      Setup setup = Setup.draw(new SplittableRandom(~seed));
      Scenario drawn = Scenario.draw(seed, setup, seed % 2 == 0, seed % 3 == 0);

      assertThat(Scenario.parse(drawn.toString())).as("seed %s", seed).isEqualTo(drawn);
    }
  }

  @Test
  void parse_unknownSetting_isRefused() {
    String text = Scenario.draw(1, Setup.PLAIN, false, false).toString();

    assertThatThrownBy(() -> Scenario.parse(text.replace("pool=", "retired=true, pool=")))
        .hasMessageContaining("retired=true");
  }
}
