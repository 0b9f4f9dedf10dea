/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.outbox.Invalidators;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when an adopted cache repeats its evictions, in virtual time. */
final class RepeatedEvictionsTest {
  private static final Duration DELAY = ofSeconds(10);

  private final Fleet fleet = new Fleet();
  private final AdoptedNode node = new AdoptedNode(fleet, "a", builder -> builder);
  private final Connection redis = new Connection();
  private final Logger logger = Logger.getLogger("dev.paddock");
  private final List<String> log = new ArrayList<>();

  private final class Connection implements Deleter {
    final List<String> deleted = new ArrayList<>();
    Duration latency = ofMillis(1);
    boolean down;

    @Override
    public CompletionStage<?> delete(byte[] key, String keptDigest) {
      if (down) {
        return CompletableFuture.failedFuture(new TimeoutException());
      }
      deleted.add(new String(key, ISO_8859_1));
      CompletableFuture<Boolean> reply = new CompletableFuture<>();
      fleet.env.schedule(() -> reply.complete(true), latency.toNanos());
      return reply;
    }

    @Override
    public CompletionStage<?> deleteAll(byte[] pattern, ClearGuard guard) {
      return delete(pattern, null);
    }

    @Override
    public CompletionStage<?> revokeAll(byte[] pattern, Predicate<byte[]> isKept) {
      return CompletableFuture.completedFuture(true);
    }

    @Override
    public CompletionStage<?> checkBeforeClear(KeyRange pattern) {
      return CompletableFuture.completedFuture(true);
    }

    @Override
    public boolean knowsValueKeys() {
      return true;
    }

    @Override
    public CachePattern cachePatternOf(KeyRange range) {
      return null;
    }
  }

  @BeforeEach
  void recordLog() {
    logger.setFilter(line -> log.add(line.getMessage()));
  }

  @AfterEach
  void nothingIsLeft() {
    logger.setFilter(null);
    fleet.assertAtRest();
  }

  private void repeat(String key) {
    node.writes.evictAgainAfter(new KeyRange(key, key.endsWith("*")), redis, DELAY);
  }

  private void repeatMany(String prefix, int count) {
    for (int i = 0; i < count; i++) {
      repeat(prefix + i);
    }
  }

  private void shutDownWithin(Duration limit) {
    fleet.env.await(Invalidators.of(node.node.paddock).flush(), limit);
    assertThat(node.writes.isIdle()).isTrue();
  }

  @Test
  void evictionAndClear_areRepeatedOnce_whenTheDelayHasPassed() {
    repeat("a");
    repeat("b*");
    fleet.advance(DELAY.minusMillis(1));
    assertThat(redis.deleted).isEmpty();
    fleet.advance(ofMillis(1));
    assertThat(redis.deleted).containsExactly("a", "b*");
    fleet.advance(DELAY.multipliedBy(3));
    assertThat(redis.deleted).hasSize(2);
    assertThat(log).isEmpty();
  }

  @Test
  void nextEviction_replacesTheWaitingRepeat_andDelaysNoOtherKey() {
    repeat("hot");
    repeat("other");
    for (int i = 0; i < 20; i++) {
      fleet.advance(ofSeconds(1));
      repeat("hot");
    }
    fleet.advance(DELAY.minusMillis(1));
    assertThat(redis.deleted).containsExactly("other");
    fleet.advance(ofMillis(1));
    assertThat(redis.deleted).containsExactly("other", "hot");
  }

  @Test
  void repeat_thatFails_isReplayed() {
    redis.down = true;
    repeat("a");
    fleet.advance(DELAY.multipliedBy(2));
    redis.down = false;
    fleet.advance(ofSeconds(1));
    assertThat(redis.deleted).containsExactly("a");
  }

  @Test
  void manyRepeats_dueTogether_waitForEachBatchsReplies() {
    repeatMany("k", 600);
    fleet.advance(DELAY);
    assertThat(redis.deleted).hasSize(250);
    fleet.advance(redis.latency.multipliedBy(2));
    assertThat(redis.deleted).hasSize(600);
  }

  @Test
  void repeats_beyondTheMemoryLimit_areDroppedWithOneWarning_untilThereIsRoom() {
    String megabyte = "k".repeat(1 << 20);
    repeatMany(megabyte, 35);
    assertThat(log).singleElement().asString().contains("too many are waiting");
    fleet.advance(DELAY);
    repeat(megabyte);
    fleet.advance(DELAY);
    assertThat(redis.deleted.stream().map(String::length)).hasSize(31 + 1);
  }

  @Test
  void shutdown_withARepeatSoonDue_waitsOnlyForIt() {
    repeat("a");
    fleet.advance(DELAY.minusSeconds(1));
    shutDownWithin(ofMillis(1_010));
    assertThat(redis.deleted).containsExactly("a");
    assertThat(log).isEmpty();
  }

  @Test
  void shutdown_sendsLaterRepeatsEarly_andARestartRestoresTheDelay() {
    repeat("a");
    shutDownWithin(ofMillis(1_510));
    assertThat(log).singleElement().asString().contains("repeated 1 evictions before");

    repeat("b");
    fleet.advance(DELAY.minusMillis(1));
    assertThat(redis.deleted).containsExactly("a");
    fleet.advance(ofMillis(1));
    assertThat(redis.deleted).containsExactly("a", "b");
  }

  @Test
  void shutdown_withTooManyRepeats_keepsItsBudget_andCountsTheDroppedOnes() {
    redis.latency = ofMillis(100);
    repeatMany("k", 30_000);
    shutDownWithin(ofSeconds(4));
    assertThat(redis.deleted).hasSize(8_750);
    assertThat(log)
        .singleElement()
        .asString()
        .contains("repeated 8750 evictions before", "no time to repeat 21250 others");
  }

  @Test
  void close_sendsTheRepeatsWithoutWaiting() {
    repeat("a");
    fleet.env.await(node.node.paddock.closeAsync(), ofMillis(100));
    assertThat(redis.deleted).containsExactly("a");
  }
}
