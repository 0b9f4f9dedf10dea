/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.simulation.plan.RandomChoices;
import dev.paddock.simulation.plan.WorldType;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class NewOptionTest {
  private static RandomChoices choices(long seed) {
    return new RandomChoices(WorldType.MIXED, seed, new SplittableRandom(seed).split());
  }

  @Test
  void newOption_isSetInSomeRuns_andChangesNoOtherDraw() {
    Set<Integer> values = new HashSet<>();
    int runsWithIt = 0;
    for (long seed = 1; seed <= 60; seed++) {
      RandomChoices before = choices(seed);
      RandomChoices after = choices(seed);
      var _ = new DrawnOptions(before, false);

      if (new DrawnOptions(after, false)
          .maybeSetNewOption(
              "maxTries", own -> values.add(own.nextInt(3)), (builder, value) -> {})) {
        runsWithIt++;
        before.recordUse("CacheBuilder.maxTries");
      }

      assertThat(after.usedMethods()).isEqualTo(before.usedMethods());
      assertThat(after.random.nextLong()).isEqualTo(before.random.nextLong());
    }

    assertThat(runsWithIt).isBetween(5, 29);
    assertThat(values).hasSize(3);
  }
}
