/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache;

import static dev.paddock.spring.boot.internal.cache.ImmutableValues.isImmutable;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

final class ImmutableValuesTest {
  private record Item(long id, Object detail) {}

  @Test
  void record_isImmutable_onlyIfEverythingInItIs() {
    assertThat(isImmutable(new Item(1, new Item(2, Instant.EPOCH)))).isTrue();
    assertThat(isImmutable(new Item(1, new Item(2, new ArrayList<String>())))).isFalse();
    assertThat(isImmutable(new Item(1, new int[] {2}))).isFalse();
  }
}
