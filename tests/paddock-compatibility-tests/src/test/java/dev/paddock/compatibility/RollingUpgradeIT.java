/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceRedis;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** A process of the last release and one of this version share a Redis, in either role. */
@Tag("full")
@ParameterizedClass(name = "release goes first: {0}")
@ValueSource(booleans = {true, false})
final class RollingUpgradeIT {
  private static Deployment deployment;
  private static ReleasedProcess released;

  private final boolean releaseFirst;
  private final Operations first;
  private final Operations second;
  private final String key = UUID.randomUUID().toString();

  RollingUpgradeIT(boolean releaseFirst) {
    this.releaseFirst = releaseFirst;
    first = releaseFirst ? released.operations() : deployment.application;
    second = releaseFirst ? deployment.application : released.operations();
  }

  @BeforeAll
  static void start() throws Exception {
    deployment = new Deployment();
    released = new ReleasedProcess(deployment.redis.uri());
  }

  @AfterAll
  static void stop() {
    if (released != null) {
      released.close();
    }
    deployment.close();
  }

  @Test
  void valuesAndInvalidations_areShared() {
    first.get(key, "first");
    assertThat(second.get(key, "second")).isEqualTo("first");
    first.put(key, Recorder.LONG_TEXT);
    assertThat(second.getIfPresent(key)).isEqualTo(Recorder.LONG_TEXT);
    second.invalidate(key);
    assertThat(first.getIfPresent(key)).isNull();
  }

  @Test
  void springValuesAndEvictions_areShared() {
    first.getAnnotated(key, "first");
    assertThat(second.getAnnotated(key, "second")).isEqualTo("first");
    second.evictAnnotated(key);
    assertThat(first.getAnnotated(key, "reloaded")).isEqualTo("reloaded");
  }

  @Test
  void springValueStoredByFields_isReloadedOnceByTheReleaseAndThenShared() {
    first.getAnnotatedImmutable(key, "first");
    String loadedByRelease = releaseFirst ? "first" : "second";
    assertThat(second.getAnnotatedImmutable(key, "second")).isEqualTo(loadedByRelease);
    assertThat(first.getAnnotatedImmutable(key, "third")).isEqualTo(loadedByRelease);
    assertThat(second.getAnnotatedImmutable(key, "fourth")).isEqualTo(loadedByRelease);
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
  void invalidation_rejectsTheOtherVersionsFill() {
    first.startLoad(key);
    second.invalidate(key);
    first.finishLoad("outdated");
    assertThat(second.getIfPresent(key)).isNull();
  }

  @Test
  void tagInvalidation_reachesTheOtherVersion() {
    first.get(key, "first");
    assertThat(first.getIfPresent(key)).isEqualTo("first");
    second.invalidateTag(key);
    await().atMost(TIMEOUT).until(() -> first.getIfPresent(key) == null);
  }

  @Test
  void lostMarker_revivesNothingInThisVersion() {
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
  void put_reachesTheOtherVersionsNearCache() {
    await()
        .atMost(TIMEOUT)
        .until(
            () -> {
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

  private static boolean isSubscribed(String pattern) {
    return !((List<?>) deployment.redis.console().command("PUBSUB", "CHANNELS", pattern)).isEmpty();
  }
}
