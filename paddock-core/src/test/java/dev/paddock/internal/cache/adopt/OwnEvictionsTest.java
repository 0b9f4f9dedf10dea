/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OwnEvictionsTest {
  private long nanos = Long.MAX_VALUE - 1;
  private long request;
  private final OwnEvictions evictions = new OwnEvictions(() -> nanos);

  private static KeyRange range(String text) {
    return new KeyRange(text, text.endsWith("*"));
  }

  private boolean covers(String key) {
    return evictions.cover(key.getBytes(UTF_8));
  }

  private void addKeys(int count) {
    for (int i = 0; i < count; i++) {
      evictions.add(range("many:" + i));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"c::k", "c::*"})
  void eviction_coversItsKeysAndTheirSignalKeys_onItsThreadOnly(String evicted) {
    evictions.add(range(evicted));

    assertThat(covers("c::k")).isTrue();
    assertThat(covers(KeyRange.SIGNAL_PREFIX + "c::k")).isTrue();
    assertThat(covers("d::k")).isFalse();
    assertThat(
            CompletableFuture.supplyAsync(() -> covers("c::k"), task -> new Thread(task).start())
                .join())
        .isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"c::k", "c::*"})
  void eviction_countsForFiveSeconds(String evicted) {
    evictions.add(range(evicted));

    nanos += Duration.ofSeconds(5).toNanos() - 1;
    assertThat(covers("c::k")).isTrue();
    nanos++;
    assertThat(covers("c::k")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"c::k", "c::*"})
  void eviction_doesNotCountInTheNextRequest(String evicted) {
    evictions.setCurrentRequest(() -> request);
    evictions.add(range(evicted));

    request++;

    assertThat(covers("c::k")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"c::k", "c::*"})
  void evictionInATransaction_countsUntilThatTransactionEnds(String evicted) {
    evictions.setCurrentRequest(() -> request);
    evictions.addInTransaction(range(evicted), 1);
    evictions.addInTransaction(range(evicted), 2);
    request++;
    nanos += Duration.ofMinutes(59).toNanos();

    evictions.onTransactionEnd(2);
    assertThat(covers("c::k")).isTrue();
    evictions.onTransactionEnd(1);
    assertThat(covers("c::k")).isFalse();
  }

  @Test
  void transactionThatNeverEnds_countsForAnHour_andHidesNoLaterEviction() {
    evictions.addInTransaction(range("k"), 1);
    nanos += Duration.ofMinutes(30).toNanos();
    evictions.addInTransaction(range("younger"), 2);
    evictions.add(range("k"));
    nanos += Duration.ofMinutes(30).toNanos();
    assertThat(covers("k")).isFalse();

    evictions.add(range("k"));

    assertThat(covers("k")).isTrue();
  }

  @Test
  void tooManyKeys_coverAllKeysForFiveSeconds() {
    addKeys(1_024);
    assertThat(covers("other")).isFalse();

    evictions.add(range("one more"));
    assertThat(covers("many:0")).isTrue();
    assertThat(covers("other")).isTrue();

    nanos += Duration.ofSeconds(5).toNanos();
    assertThat(covers("other")).isFalse();
  }

  @Test
  void expiredKeys_doNotCountTowardsTheLimit() {
    evictions.addInTransaction(range("oldest"), 1);
    addKeys(1_023);
    nanos += Duration.ofSeconds(5).toNanos();

    evictions.add(range("one more"));

    assertThat(covers("other")).isFalse();
  }

  @Test
  void tooManyKeys_doNotShortenAnEvictionInATransaction() {
    evictions.addInTransaction(range("k"), 1);
    addKeys(1_024);
    nanos += Duration.ofSeconds(5).toNanos();

    assertThat(covers("k")).isTrue();
    evictions.onTransactionEnd(1);
    assertThat(covers("k")).isFalse();
  }
}
