/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.internal.cache.outbox.ChangeLog.ANONYMOUS_WRITER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the change log, which shows whether a key was invalidated after its value was loaded. */
final class ChangeLogTest {

  private static final Duration STEP = Duration.ofMillis(20);

  private final InMemoryPaddock fleet = InMemoryPaddock.virtual(1);
  private final VirtualEnvironment env = fleet.environment();
  private final InMemoryRedis redis = fleet.redis();
  private final ChangeLog here = ChangeLog.open(fleet.paddock());
  private final ChangeLog there = ChangeLog.open(fleet.newProcess());

  @BeforeEach
  void createLog() {
    record(there, "first", ANONYMOUS_WRITER);
  }

  @AfterEach
  void close() {
    fleet.close();
  }

  private long now() {
    env.advance(STEP);
    return env.nanoTime();
  }

  private <T> T await(CompletableFuture<T> reply) {
    return env.await(reply, Duration.ofMinutes(1));
  }

  private void record(ChangeLog log, String key, long writer) {
    env.advance(STEP);
    await(log.record(key.getBytes(UTF_8), writer, null));
  }

  private boolean isUnchanged(String key, long since, long writer) {
    return await(here.isUnchanged(List.of(key.getBytes(UTF_8)), since, writer, null));
  }

  @Test
  void isUnchanged_afterARecordedChange_isFalseOnlyForThatKeyAndReadsBegunBeforeIt() {
    long before = now();
    record(there, "a", ANONYMOUS_WRITER);

    assertThat(isUnchanged("a", before, ANONYMOUS_WRITER)).isFalse();
    assertThat(isUnchanged("b", before, ANONYMOUS_WRITER)).isTrue();
    assertThat(isUnchanged("a", now(), ANONYMOUS_WRITER)).isTrue();
  }

  @Test
  void serverClockAlmostOnePercentFast_changeIsStillDetected() {
    long before = now();
    record(there, "a", ANONYMOUS_WRITER);
    env.advance(Duration.ofSeconds(10));
    redis.stepClock(Duration.ofMillis(90));

    assertThat(isUnchanged("a", before, ANONYMOUS_WRITER)).isFalse();
  }

  @Test
  void isUnchanged_longReadStartedJustAfterALocalChange_isTrue() {
    record(here, "a", ANONYMOUS_WRITER);
    env.advance(Duration.ofNanos(1_000));
    long since = env.nanoTime();
    env.advance(Duration.ofSeconds(10));
    record(here, "b", ANONYMOUS_WRITER);

    assertThat(isUnchanged("a", since, ANONYMOUS_WRITER)).isTrue();
  }

  @Test
  void isUnchanged_longReadStartedJustAfterThisProcessCreatedTheLog_isTrue() {
    redis.command("DEL", "pdk:outbox:changes");
    assertThat(isUnchanged("a", now(), ANONYMOUS_WRITER)).isFalse();
    env.advance(Duration.ofNanos(1_000));
    long since = env.nanoTime();
    env.advance(Duration.ofSeconds(10));

    assertThat(isUnchanged("a", since, ANONYMOUS_WRITER)).isTrue();
  }

  @Test
  void serverClockSetBack_remoteChangeWithALocalChangesTimestampIsDetected() {
    record(here, "a", ANONYMOUS_WRITER);
    long since = now();
    redis.stepClock(Duration.ofSeconds(-1));
    record(there, "a", ANONYMOUS_WRITER);
    env.advance(Duration.ofSeconds(2));

    assertThat(isUnchanged("a", since, ANONYMOUS_WRITER)).isFalse();
  }

  @Test
  void isUnchanged_forAWriter_ignoresItsOwnChangesButNotThoseOfOtherProcesses() {
    long start = now();
    record(here, "a", 7);
    record(here, "a", 7);
    assertThat(isUnchanged("a", start, 7)).isTrue();
    assertThat(isUnchanged("a", start, ANONYMOUS_WRITER)).isFalse();

    record(there, "a", 7);
    record(here, "a", 7);
    record(here, "a", 7);
    assertThat(isUnchanged("a", start, 7)).isFalse();
  }

  @Test
  void restartFromASnapshot_keysCountAsChangedForEarlierReaders() {
    long before = now();
    InMemoryRedis.Saved snapshot = redis.save();
    record(there, "a", ANONYMOUS_WRITER);
    env.advance(Duration.ofSeconds(1));
    redis.restart(snapshot);

    assertThat(isUnchanged("a", before, ANONYMOUS_WRITER)).isFalse();
    assertThat(isUnchanged("a", now(), ANONYMOUS_WRITER)).isTrue();
  }

  @Test
  void evictedLog_keysCountAsChangedForEarlierReaders() {
    long before = now();
    record(there, "a", ANONYMOUS_WRITER);
    redis.command("DEL", "pdk:outbox:changes");

    assertThat(isUnchanged("a", before, ANONYMOUS_WRITER)).isFalse();
  }

  @Tag("ci")
  @Test
  void fullLog_dropsItsOldestChanges_andRejectsOnlyReadersOlderThanThose() {
    long before = now();
    record(there, "a", ANONYMOUS_WRITER);
    long between = now();
    env.advance(STEP);
    List<CompletableFuture<?>> changes = new ArrayList<>();
    for (int i = 0; i < 16_384; i++) {
      changes.add(there.record(("key" + i).getBytes(UTF_8), ANONYMOUS_WRITER, null));
    }
    await(CompletableFuture.allOf(changes.toArray(CompletableFuture[]::new)).thenApply(all -> 1));

    assertThat(isUnchanged("a", before, ANONYMOUS_WRITER)).isFalse();
    assertThat(isUnchanged("a", between, ANONYMOUS_WRITER)).isTrue();
    assertThat(isUnchanged("key0", between, ANONYMOUS_WRITER)).isFalse();
    assertThat((Long) redis.command("HLEN", "pdk:outbox:changes")).isEqualTo(2 * 16_384 + 5L);
    assertThat(redis.commandCounts().get("EVALSHA")).as("batches").isLessThan(100L);
  }

  @Test
  void redisOutOfMemory_changesAreStillRecorded() {
    long before = now();
    redis.setOutOfMemory(true);
    record(there, "a", ANONYMOUS_WRITER);

    assertThat(isUnchanged("a", before, ANONYMOUS_WRITER)).isFalse();
    assertThat(isUnchanged("b", before, ANONYMOUS_WRITER)).isTrue();
  }

  @Test
  void duringAnOutage_recordThrowsAndKeysCountAsChanged() {
    // Let the log age first. Otherwise the allowance for clock drift could put the start of the
    // load before the start of the log.
    env.advance(Duration.ofSeconds(1));
    long before = now();
    redis.setInterceptor(request -> RequestFate.LOST_REQUEST);
    Invalidation target = new Invalidation(Invalidation.Kind.KEY, "c", StoreKey.of("a"), 0, 0);
    assertThatThrownBy(() -> await(here.record("a".getBytes(UTF_8), ANONYMOUS_WRITER, target)))
        .hasMessageContaining("did not reply");
    assertThat(isUnchanged("b", before, ANONYMOUS_WRITER)).isFalse();

    redis.setInterceptor(request -> RequestFate.DELIVERED);
    assertThat(isUnchanged("b", before, ANONYMOUS_WRITER)).isTrue();
    assertThat(here.isAvailable()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 60})
  void changeThatCouldNotBeRecordedInAnOutage_isSeenByOtherProcessesAfterRecovery(
      int furtherSeconds) {
    env.advance(Duration.ofSeconds(5));
    long before = now();
    redis.setInterceptor(request -> RequestFate.LOST_REQUEST);
    assertThatThrownBy(() -> record(there, "a", ANONYMOUS_WRITER))
        .hasMessageContaining("did not reply");
    env.advance(Duration.ofSeconds(furtherSeconds));

    redis.setInterceptor(request -> RequestFate.DELIVERED);
    env.advance(Duration.ofSeconds(6));

    assertThat(isUnchanged("a", before, ANONYMOUS_WRITER)).isFalse();
    assertThat(isUnchanged("a", now(), ANONYMOUS_WRITER)).isTrue();
  }

  @Test
  void hundredChangesThatCouldNotBeRecorded_costOneRedisRequestAfterRecovery() {
    redis.setInterceptor(request -> RequestFate.NOT_SENT);
    for (int i = 0; i < 100; i++) {
      assertThatThrownBy(() -> record(there, "a", ANONYMOUS_WRITER)).isNotNull();
    }

    AtomicInteger requests = new AtomicInteger();
    redis.setInterceptor(request -> {
      requests.addAndGet(request.runs("CHANGE_LOG") ? 1 : 0);
      return RequestFate.DELIVERED;
    });
    env.advance(Duration.ofMinutes(1));

    assertThat(requests).hasValue(1);
  }

  private record Change(int key, long begunNanos) {}

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void isUnchanged_underLostRequestsAndRestarts_neverMissesASuccessfullyRecordedChange(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<RequestFate> faults =
        List.of(RequestFate.LOST_REQUEST, RequestFate.LOST_REPLY, RequestFate.BROKEN_AFTER);
    redis.setInterceptor(
        request -> random.nextInt(40) == 0 ? faults.get(random.nextInt(3)) : RequestFate.DELIVERED);
    List<Change> confirmed = new ArrayList<>();
    InMemoryRedis.Saved snapshot = redis.save();
    int stored = 0;
    for (int step = 0; step < 400; step++) {
      env.advance(Duration.ofMillis(random.nextInt(1, 30)));
      int key = random.nextInt(8);
      int action = random.nextInt(40);
      if (action == 0) {
        env.advance(Duration.ofMillis(300));
        redis.restart(snapshot);
      } else if (action == 1) {
        snapshot = redis.save();
      } else if (action < 20) {
        Change change = new Change(key, env.nanoTime());
        ChangeLog log = random.nextBoolean() ? here : there;
        var _ = log.record(new byte[] {(byte) key}, 0, null).thenRun(() -> confirmed.add(change));
      } else {
        long since = env.nanoTime() - Duration.ofMillis(random.nextInt(600)).toNanos();
        boolean changed =
            confirmed.stream().anyMatch(each -> each.key == key && each.begunNanos - since >= 0);
        if (await(
            here.isUnchanged(List.of(new byte[] {(byte) key}), since, ANONYMOUS_WRITER, null))) {
          assertThat(changed).as("seed %d, step %d", seed, step).isFalse();
          stored++;
        }
      }
    }
    assertThat(stored).isGreaterThan(20);
  }
}
