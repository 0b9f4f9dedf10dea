/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceRedis;
import io.lettuce.core.RedisClient;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the last release and this version on one Redis. Each test runs again with the two swapped.
 */
@ParameterizedClass(name = "release goes first: {0}")
@ValueSource(booleans = {true, false})
final class RollingUpgradeIT {
  @AutoClose private static Deployment deployment;
  @AutoClose private static ReleasedProcess<Operations> released;

  private final Operations first;
  private final Operations second;
  private final String key = UUID.randomUUID().toString();

  RollingUpgradeIT(boolean releaseFirst) {
    first = releaseFirst ? released.operations() : deployment.application;
    second = releaseFirst ? deployment.application : released.operations();
  }

  @BeforeAll
  static void start() throws Exception {
    deployment = new Deployment();
    released = new ReleasedProcess<>(Operations.class, deployment.redis.uri());
  }

  @Test
  void loadsPutsAndInvalidations_areVisibleBetweenOldAndNewVersions() {
    first.get(key, "first");
    assertThat(second.get(key, "second")).isEqualTo("first");
    first.put(key, Recorder.LONG_TEXT);
    assertThat(second.getIfPresent(key)).isEqualTo(Recorder.LONG_TEXT);
    second.invalidate(key);
    assertThat(first.getIfPresent(key)).isNull();
  }

  @Test
  void springCachingAndEviction_areVisibleBetweenOldAndNewVersions() {
    first.getAnnotated(key, "first");
    assertThat(second.getAnnotated(key, "second")).isEqualTo("first");
    second.evictAnnotated(key);
    assertThat(first.getAnnotated(key, "reloaded")).isEqualTo("reloaded");
  }

  @Test
  void immutableObjectCachedThroughSpring_isAHitForBothVersions() {
    first.getAnnotatedImmutable(key, "first");
    assertThat(second.getAnnotatedImmutable(key, "second")).isEqualTo("first");
    assertThat(first.getAnnotatedImmutable(key, "third")).isEqualTo("first");
    assertThat(second.getAnnotatedImmutable(key, "fourth")).isEqualTo("first");
  }

  @Test
  void miss_waitsForTheOtherVersionsLoad() {
    first.startLoad(key);
    CompletableFuture<String> waiter =
        CompletableFuture.supplyAsync(() -> second.get(key, "second"));
    await().atMost(TIMEOUT).until(() -> waiter.isDone() || isSubscribed("*" + key));
    first.finishLoad("first");
    assertThat(waiter.join()).isEqualTo("first");
  }

  @Test
  void invalidation_discardsTheOtherVersionsInFlightLoad() {
    first.startLoad(key);
    second.invalidate(key);
    first.finishLoad("outdated");
    assertThat(second.getIfPresent(key)).isNull();
  }

  @Test
  void invalidateTag_removesAValueCachedByTheOtherVersion() {
    first.get(key, "first");
    assertThat(first.getIfPresent(key)).isEqualTo("first");
    second.invalidateTag(key);
    await().atMost(TIMEOUT).until(() -> first.getIfPresent(key) == null);
  }

  @Test
  void lostTagTimestampKey_doesNotReviveInvalidatedValues() {
    first.get(key, "first");
    second.invalidateTag(key);
    deployment.redis.console().command("DEL", "pdk:tag:texts:" + key);
    try (Paddock restarted =
        Paddock.newBuilder()
            .store(LettuceRedis.connect(deployment.redis.uri()))
            .commandTimeout(TIMEOUT)
            .build()) {
      var texts = restarted.cache("texts", Codecs.string()).tagLag(Duration.ZERO).build();
      assertThat(texts.getIfPresent(key)).isNull();
    }
  }

  @Test
  void put_replacesTheValueInTheOtherVersionsNearCache() {
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          first.putNear(key, "first");
          first.getNear(key, "first");
          deployment.redis.console().command("DEL", "near:" + key);
          return first.getNear(key, "not in the near cache").equals("first");
        });
    second.putNear(key, "second");
    await().atMost(TIMEOUT).until(() -> first.getNear(key, "reloaded").equals("second"));
  }

  @Test
  void locks_excludeEachOtherAndTokensIncrease() {
    for (String uri : List.of(deployment.redis.uri(), deployment.redlockUri)) {
      long token = Long.parseLong(first.tryLock(uri, key));
      assertThat(second.tryLock(uri, key)).as(uri).isNull();
      first.unlock();
      assertThat(second.tryLock(uri, key)).as(uri).asLong().isGreaterThan(token);
      second.unlock();
    }
  }

  @Test
  void lock_staysWithItsHolderAfterACompetingAttemptAndAnExtension() {
    for (String uri : List.of(deployment.redis.uri(), deployment.redlockUri)) {
      first.tryLock(uri, key);
      assertThat(second.tryLock(uri, key)).as(uri).isNull();
      assertThat(first.extendLock()).as(uri).isEqualTo("EXTENDED");
      assertThat(second.tryLock(uri, key)).as(uri).isNull();
      assertThat(first.unlock()).as(uri).isEqualTo("RELEASED");
    }
  }

  @Test
  void runningJob_keepsTheOtherVersionOutUntilItEnds() {
    String uri = deployment.redis.uri();
    long token = Long.parseLong(first.startJob(uri, key));
    assertThat(second.tryLock(uri, key)).isNull();

    first.finishJob();

    assertThat(second.tryLock(uri, key)).asLong().isGreaterThan(token);
    assertThat(first.tryLock(uri, key)).isNull();
    assertThat(second.unlock()).isEqualTo("RELEASED");
  }

  @Test
  void rememberedHolder_doesNotKeepTheOtherVersionOut() {
    String uri = deployment.redis.uri();
    // A holder that has crashed, and whose lease has ended while its key is still there.
    long token = Long.parseLong(first.startJob(uri, key));
    String lockKey = lockKey();
    RedisSnapshot remembered = RedisSnapshot.take(deployment.redis.console(), lockKey);
    first.finishJob();
    remembered.restore(deployment.redis.console());
    assertThat(second.tryLock(uri, key)).isNull();
    deployment.redis.console().command("PEXPIRE", lockKey, retainedMillis(lockKey) - 1);

    assertThat(second.tryLock(uri, key)).asLong().isGreaterThan(token);
    assertThat(first.tryLock(uri, key)).isNull();
    second.unlock();
    assertThat(first.tryLock(uri, key)).isNotNull();
    first.unlock();
  }

  private static long retainedMillis(String lockKey) {
    return Long.parseLong(deployment.redis.console().text("HGET", lockKey, "k"));
  }

  @Test
  void unlock_notifiesTheOtherVersionsWaiter() {
    String uri = deployment.redis.uri();
    long token = Long.parseLong(first.tryLock(uri, key));
    String lockKey = lockKey();
    var waiter = CompletableFuture.supplyAsync(() -> second.awaitLock(uri, key));
    String queue =
        await()
            .atMost(TIMEOUT)
            .until(
                () -> deployment.redis.console().text("HGET", lockKey, "q"),
                ids -> ids.matches("[0-9a-f]{8},"));
    await().atMost(TIMEOUT).until(() -> isSubscribed(lockKey));
    assertThat(waiter).isNotDone();

    // Listen on the channel, because the waiter could also acquire the lock by polling.
    try (RedisClient client = RedisClient.create(uri)) {
      CompletableFuture<String> notification = new CompletableFuture<>();
      var subscriber = client.connectPubSub();
      subscriber.addListener(
          new RedisPubSubAdapter<>() {
            @Override
            public void message(String channel, String message) {
              notification.complete(message);
            }
          });
      subscriber.sync().subscribe(lockKey);
      assertThat(first.unlock()).isEqualTo("RELEASED");
      assertThat(notification).succeedsWithin(TIMEOUT).isEqualTo(queue);
    }
    assertThat(waiter.join()).asLong().isGreaterThan(token);
    assertThat(second.unlock()).isEqualTo("RELEASED");
  }

  @Test
  void formerHolder_cannotExtendTheOtherVersionsLock() {
    first.tryLock(deployment.redis.uri(), key);
    takeOverInSecond();
    assertThat(first.extendLock()).isEqualTo("LOST");
    assertThat(second.unlock()).isEqualTo("RELEASED");
  }

  @Test
  void formerHolder_cannotReleaseTheOtherVersionsLock() {
    first.tryLock(deployment.redis.uri(), key);
    takeOverInSecond();
    assertThat(first.unlock()).isEqualTo("LOST");
    assertThat(second.unlock()).isEqualTo("RELEASED");
  }

  @Test
  void fencedKey_rejectsTheOtherVersionsFormerHolder() {
    first.tryLock(deployment.redis.uri(), key);
    assertThat(first.writeFenced(key, "first")).isEqualTo("accepted");
    String token = takeOverInSecond();
    assertThat(second.writeFenced(key, "second")).isEqualTo("accepted");

    assertThat(first.writeFenced(key, "outdated")).isEqualTo("rejected by " + token);
    assertThat(first.writeFenced(key, null)).isEqualTo("rejected by " + token);
    assertThat(deployment.redis.console().text("GET", key)).isEqualTo("second");

    assertThat(second.writeFenced(key, null)).isEqualTo("accepted");
    assertThat(first.writeFenced(key, "outdated")).isEqualTo("rejected by " + token);
    assertThat(deployment.redis.console().command("GET", key)).isNull();
    second.unlock();
  }

  @Test
  void keyFencedByTheNewHolderWithoutAWrite_rejectsTheOtherVersionsWriteAndKeepsItsValue() {
    first.tryLock(deployment.redis.uri(), key);
    assertThat(first.writeFenced(key, "first")).isEqualTo("accepted");
    String token = takeOverInSecond();

    assertThat(second.claim(key)).isEqualTo("accepted");

    assertThat(first.writeFenced(key, "outdated")).isEqualTo("rejected by " + token);
    assertThat(deployment.redis.console().text("GET", key)).isEqualTo("first");
    second.unlock();
  }

  @Test
  void raiseTokenFloor_rejectsFencedWritesOfTheOtherVersionsHolderButNotOfTheNextHolder() {
    String token = first.tryLock(deployment.redis.uri(), key);
    assertThat(second.raiseFloor(key, token)).isEqualTo("accepted");
    assertThat(first.writeFenced(key, "first")).isEqualTo("rejected by " + token);
    first.unlock();

    first.tryLock(deployment.redis.uri(), key);
    assertThat(first.writeFenced(key, "next")).isEqualTo("accepted");
    assertThat(deployment.redis.console().text("GET", key)).isEqualTo("next");
    first.unlock();
  }

  /** Ends the first process's lease as a long pause would, and returns the second one's token. */
  private String takeOverInSecond() {
    deployment.redis.console().command("PEXPIRE", lockKey(), 0);
    String token = second.tryLock(deployment.redis.uri(), key);
    assertThat(token).as("the successor's token").isNotNull();
    return token;
  }

  private String lockKey() {
    List<?> found = (List<?>) deployment.redis.console().command("KEYS", "pdk:lease:{*}:" + key);
    assertThat(found).as("the lock's key").hasSize(1);
    return new String((byte[]) found.get(0), UTF_8);
  }

  private static boolean isSubscribed(String pattern) {
    return !((List<?>) deployment.redis.console().command("PUBSUB", "CHANNELS", pattern)).isEmpty();
  }
}
