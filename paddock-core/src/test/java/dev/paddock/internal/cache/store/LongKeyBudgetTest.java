/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class LongKeyBudgetTest {
  private static final int HALF_THE_BUDGET = 16 << 20;

  private final Set<String> queue = new HashSet<>();
  private final LongKeyBudget<String> budget = new LongKeyBudget<>(queue::contains);

  private boolean offer(String key, int length) {
    boolean fits = budget.tryReserve(key, length);
    if (fits) {
      queue.add(key);
    }
    return fits;
  }

  @Test
  void fullByteBudget_rejectsNewKeysOver512BytesButAcceptsShortOrAlreadyQueuedKeys() {
    assertThat(offer("a", HALF_THE_BUDGET)).isTrue();
    assertThat(offer("b", HALF_THE_BUDGET)).isTrue();

    assertThat(offer("long", 513)).isFalse();
    assertThat(offer("short", 512)).isTrue();
    assertThat(offer("a", HALF_THE_BUDGET)).isTrue();
  }

  @Test
  void removingAQueuedLongKey_freesBudgetForAnotherLongKey() {
    offer("a", HALF_THE_BUDGET);
    offer("b", HALF_THE_BUDGET);
    queue.remove("a");

    assertThat(offer("c", HALF_THE_BUDGET)).isTrue();
    assertThat(offer("a", HALF_THE_BUDGET)).isFalse();
  }
}
