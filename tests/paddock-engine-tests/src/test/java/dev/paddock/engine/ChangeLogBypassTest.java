/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.internal.cache.outbox.ChangeLog.ANONYMOUS_WRITER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.StoreException;
import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.InMemoryPaddock;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RequestFate;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks when Paddock works without the change log, its record of recent invalidations: only while
 * the log fails and the shard of the cached key still works.
 */
final class ChangeLogBypassTest {
  private static final Invalidation TARGET =
      new Invalidation(Invalidation.Kind.KEY, "c", StoreKey.of("k"), 0, 0);
  private static final byte[] SUBJECT = "k".getBytes(UTF_8);

  private final InMemoryPaddock fleet = InMemoryPaddock.virtual(1);
  private final VirtualEnvironment env = fleet.environment();
  private final InMemoryRedis redis = fleet.redis();
  private final ChangeLog log = ChangeLog.open(fleet.paddock(), true, failure -> false);
  private final ChangeLog other = ChangeLog.open(fleet.newProcess());

  @BeforeEach
  void createLog() {
    await(log.record(SUBJECT, ANONYMOUS_WRITER, TARGET));
  }

  @AfterEach
  void close() {
    fleet.close();
  }

  private long now() {
    env.advance(Duration.ofMillis(20));
    return env.nanoTime();
  }

  private <T> T await(CompletableFuture<T> reply) {
    return env.await(reply, Duration.ofMinutes(1));
  }

  private boolean isUnchanged(ChangeLog client, long since) {
    return await(client.isUnchanged(List.of(SUBJECT), since, ANONYMOUS_WRITER, TARGET));
  }

  private void onlyTheLog(RequestFate fate) {
    redis.setInterceptor(request -> request.runs("CHANGE_LOG") ? fate : RequestFate.DELIVERED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void changeLogUnreachableButCacheReachable_firstCallWaitsBrieflyAndLaterCallsSkipTheLog(
      boolean silent) {
    long before = now();
    onlyTheLog(silent ? RequestFate.LOST_REQUEST : RequestFate.NOT_SENT);

    await(log.record(SUBJECT, ANONYMOUS_WRITER, TARGET));

    assertThat(Duration.ofNanos(env.nanoTime() - before)).isLessThan(Duration.ofMillis(500));
    assertThat(log.isAvailable()).isFalse();
    assertThat(log.record(SUBJECT, ANONYMOUS_WRITER, TARGET)).isCompleted();
    assertThat(log.isUnchanged(List.of(SUBJECT), before, ANONYMOUS_WRITER, TARGET))
        .isCompletedWithValue(true);
  }

  @Test
  void changeLogReachableAgain_reportsKeysAsChangedToOtherProcessesReadsBegunInTheOutage() {
    onlyTheLog(RequestFate.LOST_REQUEST);
    await(log.record(SUBJECT, ANONYMOUS_WRITER, TARGET));
    env.advance(Duration.ofMinutes(1));
    long during = now();
    await(log.record(SUBJECT, ANONYMOUS_WRITER, TARGET));

    onlyTheLog(RequestFate.DELIVERED);
    env.advance(Duration.ofSeconds(6));

    assertThat(log.isAvailable()).isTrue();
    assertThat(isUnchanged(other, during)).isFalse();
    assertThat(isUnchanged(other, now())).isTrue();
  }

  @Test
  void serverRefusesTheChangeLog_afterAConnectionFailure_logIsMarkedUnavailable() {
    // While this flag is set, a connection failure counts as Redis rejecting the change log.
    AtomicBoolean refusing = new AtomicBoolean();
    ChangeLog starting = ChangeLog.open(fleet.newProcess(), false, failure -> refusing.get());
    onlyTheLog(RequestFate.NOT_SENT);
    await(starting.isUnchanged(List.of(SUBJECT), now(), ANONYMOUS_WRITER, null));
    assertThat(starting.isAvailable()).isTrue();

    refusing.set(true);
    env.advance(Duration.ofSeconds(1));

    assertThat(starting.isAvailable()).isFalse();
  }

  @Test
  void logAndCacheBothUnreachable_recordThrowsAndKeysCountAsChanged() {
    long before = now();
    redis.setInterceptor(request -> RequestFate.LOST_REQUEST);

    assertThatThrownBy(() -> await(log.record(SUBJECT, ANONYMOUS_WRITER, TARGET)))
        .hasCauseInstanceOf(StoreException.class);
    assertThat(isUnchanged(log, before)).isFalse();
    assertThat(log.isAvailable()).isTrue();
  }

  @Test
  void singleFailedRequest_doesNotMarkTheChangeLogUnavailableOrHideAChange() {
    long before = now();
    env.advance(Duration.ofMillis(20));
    await(other.record(SUBJECT, ANONYMOUS_WRITER, null));
    AtomicBoolean down = new AtomicBoolean(true);
    redis.setInterceptor(
        request -> down.getAndSet(false) ? RequestFate.NOT_SENT : RequestFate.DELIVERED);

    assertThat(isUnchanged(log, before)).isFalse();
    assertThat(log.isAvailable()).isTrue();
  }

  @Test
  void longRequestQueue_doesNotMarkTheLogUnavailable() {
    long before = now();
    onlyTheLog(RequestFate.DELIVERED.delayed(Duration.ofMillis(150), Duration.ZERO));
    List<CompletableFuture<?>> queue = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      queue.add(log.record(SUBJECT, ANONYMOUS_WRITER, null));
    }

    assertThat(isUnchanged(log, before)).isFalse();
    assertThat(queue).allMatch(CompletableFuture::isDone);
    assertThat(log.isAvailable()).isTrue();
  }

  @Test
  void changeLogTimesOut_onTheSameServerAsTheKey_staysInUseAndReportsTheKeyAsChanged() {
    long before = now();
    onlyTheLog(RequestFate.LOST_REQUEST);

    assertThat(isUnchanged(other, before)).isFalse();
    assertThat(other.isAvailable()).isTrue();
  }
}
