/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static dev.paddock.compatibility.UnseenDeletes.KEY;
import static dev.paddock.compatibility.UnseenDeletes.METHOD;
import static dev.paddock.compatibility.UnseenDeletes.REDIS_KEY;
import static dev.paddock.compatibility.UnseenDeletes.awaitThat;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that this version detects another client's delete from the receipts of an older Paddock
 * release, and runs the confirming loads that the older release left undone.
 */
@ParameterizedClass
@EnumSource(names = {"ADOPTED", "ASIDE"})
final class ReceiptGoldenFilesIT {
  /** The recorded contents of the lease key. */
  enum Stage {
    /** The receipt of an ordinary load. The cached value is "stored". */
    RECEIPT_0,
    /** The active lease of a load that follows an external delete. No value is cached. */
    RELOADING,
    /** The record that the load after the delete leaves. The cached value is "unconfirmed". */
    UNCONFIRMED,
    /** The active lease of the first confirming load. The cached value is "unconfirmed". */
    CONFIRMING,
    /** The receipt after another delete has overtaken one confirming load. No value is cached. */
    RECEIPT_1,
    /** The receipt after deletes have overtaken two confirming loads in a row. */
    RECEIPT_2,
    /** The receipt after deletes have overtaken three confirming loads in a row, the limit. */
    RECEIPT_3,
    /** The receipt of the load that follows those three. The cached value is "reloaded". */
    RECEIPT_4;

    RedisSnapshot snapshot() {
      return Format.RECEIPTS.snapshot(Format.fileName(this) + ".json");
    }
  }

  private static RedisServerProcess redis;
  private static AdoptedApplication application;

  private final AdoptedKeys keys = new AdoptedKeys(redis.console());
  private final UnseenDeletes deletes = new UnseenDeletes(application, keys);
  private final Front front;

  ReceiptGoldenFilesIT(Front front) {
    this.front = front;
    redis.console().command("FLUSHALL");
  }

  @BeforeParameterizedClassInvocation
  static void start(Front front) {
    redis = RedisServerProcess.start();
    application = front.start(redis.uri());
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    application.close();
    redis.close();
  }

  @ParameterizedTest
  @CsvSource({
    "RECEIPT_0, stored",
    "UNCONFIRMED, unconfirmed",
    "CONFIRMING, unconfirmed",
    "RECEIPT_4, reloaded"
  })
  void valueStoredByAnOlderRelease_isAHitBeforeDuringAndAfterAReloadForAnExternalDelete(
      Stage stage, String value) {
    restore(stage);
    assertThat(application.get(METHOD, KEY, "new")).isEqualTo(value);
  }

  /**
   * After three confirming loads in a row, by either version, the next two loads are shared with
   * their waiters without being confirmed.
   */
  @ParameterizedTest
  @CsvSource({
    "RECEIPT_0,   confirmed confirmed confirmed shared",
    "UNCONFIRMED, confirmed confirmed confirmed shared",
    "CONFIRMING,  confirmed confirmed shared shared",
    "RECEIPT_1,   confirmed confirmed shared shared",
    "RECEIPT_2,   confirmed shared shared confirmed",
    "RECEIPT_3,   shared shared confirmed confirmed",
    "RECEIPT_4,   shared confirmed confirmed confirmed"
  })
  void repeatedExternalDeletes_limitOfThreeDoubleLoadsInARow_countsAnOlderReleasesToo(
      Stage stage, String expected) {
    restore(stage);
    String loads =
        Stream.generate(() -> deletes.deleteAndReload() ? "confirmed" : "shared")
            .limit(4)
            .collect(joining(" "));
    assertThat(loads).isEqualTo(expected);
  }

  @ParameterizedTest
  @EnumSource
  void eviction_removesAnOlderReleasesDeleteDetectionKey_soTheNextLoadRunsOnce(Stage stage) {
    // Restart the application, which remembers the external deletes of earlier tests.
    application.close();
    application = front.start(redis.uri());
    restore(stage);
    application.evict(KEY);
    awaitThat(
        "the eviction",
        () -> keys.leaseRecord(REDIS_KEY).isEmpty() && keys.value(REDIS_KEY) == null);
    assertThat(new UnseenDeletes(application, keys).deleteAndReload())
        .as("a confirming load")
        .isFalse();
  }

  @Test
  void eviction_duringTheSecondLoadAfterAnExternalDelete_discardsThatLoad() {
    restore(Stage.RECEIPT_0);
    deletes.delete();
    application.startLoad(METHOD, KEY);
    UnseenDeletes.Waiter waiter = deletes.startWaiter();
    application.finishLoad("unconfirmed");
    assertThat(waiter.started()).as("the confirming load").succeedsWithin(TIMEOUT);

    application.evict(KEY);
    awaitThat("the eviction", () -> keys.value(REDIS_KEY) == null);
    waiter.finish("outdated");

    assertThat(application.get(METHOD, KEY, "reloaded")).isEqualTo("reloaded");
    keys.awaitValue(REDIS_KEY, "reloaded");
  }

  @Test
  void olderReleasesReloadLeaseExpired_waiterLoadsAgainAfterTheNextLoad() {
    // Age the snapshot, so that its five-minute lease has expired.
    Stage.RELOADING.snapshot().olderBy(Duration.ofMinutes(10)).restore(redis.console());
    assertThat(deletes.deleteAndReload()).as("a confirming load").isTrue();
  }

  @Test
  void waiter_olderReleaseStoresAPossiblyOutdatedValue_loadsAgain() {
    var call = waitForTheReload();
    restore(Stage.UNCONFIRMED);
    assertThat(call).succeedsWithin(TIMEOUT).isEqualTo("own");
    keys.awaitValue(REDIS_KEY, "own");
    assertThat(keys.leaseRecord(REDIS_KEY)).as("the receipt").isEqualTo("0");
  }

  @Test
  void waiter_whileAnOlderReleaseReloadsAnOutdatedValue_waitsForTheReload() {
    var call = waitForTheReload();
    restore(Stage.CONFIRMING);
    awaitPoll(call);
    restore(Stage.RECEIPT_0);
    assertThat(call).succeedsWithin(TIMEOUT).isEqualTo("stored");
  }

  private CompletableFuture<String> waitForTheReload() {
    restore(Stage.RELOADING);
    var call = application.getAsync(METHOD, KEY, "own");
    awaitPoll(call);
    return call;
  }

  /**
   * Waits until the caller has read the lease, which it then marks as awaited. No recorded lease
   * has that mark.
   */
  private void awaitPoll(CompletableFuture<String> call) {
    awaitThat("a waiter", () -> call.isDone() || keys.isAwaited(REDIS_KEY));
    assertThat(call).isNotDone();
  }

  private static void restore(Stage stage) {
    stage.snapshot().restore(redis.console());
  }
}
