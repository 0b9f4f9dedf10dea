/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireReply.Status;
import dev.paddock.internal.cache.protocol.ChangeListener;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests pub/sub notifications for waiters and near caches. */
interface NotificationTck extends FillStoreSteps {
  @Test
  default void hints_whenSomebodyWaits_comeForWhateverEndsTheWait() {
    FillStore other = open(harness().environment());
    List<Consumer<AcquireReply>> endings =
        List.of(
            lease -> fill("a", entry(lease, randomBytes(9))),
            lease -> release("a", 0),
            lease -> put(freshEntry()),
            lease -> await(store().invalidate(KEY, 0)),
            lease -> await(store().expire(KEY, 0)));
    for (int i = 0; i < endings.size(); i++) {
      AtomicInteger hints = new AtomicInteger();
      HintSubscription subscription = other.subscribe(KEY, epoch -> hints.incrementAndGet());
      assertThat(await(subscription.ready())).isTrue();
      AcquireReply lease = acquireLease("a");
      assertThat(acquire(requestBy("waiter")).status()).isEqualTo(Status.WAIT);
      endings.get(i).accept(lease);
      harness().awaitUntil("the hint of ending " + i, () -> hints.get() > 0);
      subscription.close();
      await(store().invalidate(KEY, 0));
    }
  }

  @Test
  default void hints_ofAFill_nameNoSignal() {
    FillStore other = open(harness().environment());
    List<Long> received = new CopyOnWriteArrayList<>();
    HintSubscription subscription = other.subscribe(KEY, received::add);
    assertThat(await(subscription.ready())).isTrue();
    AcquireReply lease = acquireLease("a");
    acquire(requestBy("waiter"));
    fill("a", entry(lease, new byte[0]));
    harness().awaitUntil("the hint", () -> !received.isEmpty());
    assertThat(received).containsOnly(StoredEntry.NO_EPOCH);
    subscription.close();
  }

  @Test
  default void hints_forAWaiterWithAStaleValue_comeToo() {
    AtomicInteger hints = new AtomicInteger();
    assertThat(await(store().subscribe(KEY, epoch -> hints.incrementAndGet()).ready())).isTrue();
    put(staleEntry());
    AcquireReply lease = acquire(requestBy("a"));
    assertThat(acquire(requestBy("waiter")).status()).isEqualTo(Status.STALE);
    fill("a", entry(lease, randomBytes(9)));
    harness().awaitUntil("the hint", () -> hints.get() > 0);
  }

  @Test
  default void hints_whenNobodyWaits_areNotSent() {
    AtomicInteger hints = new AtomicInteger();
    AtomicInteger sentinels = new AtomicInteger();
    StoreKey sentinel = StoreKey.of("tck:cache:sentinel");
    assertThat(await(store().subscribe(KEY, epoch -> hints.incrementAndGet()).ready())).isTrue();
    assertThat(await(store().subscribe(sentinel, epoch -> sentinels.incrementAndGet()).ready()))
        .isTrue();
    AcquireReply lease = acquireLease("a");
    fill("a", entry(lease, randomBytes(9)));
    put(freshEntry());
    await(store().expire(KEY, 0));
    await(store().invalidate(KEY, 0));
    // Notify another key and wait. Any unwanted notification would arrive before this last one.
    triggerNotification(sentinel);
    harness().awaitUntil("the sentinel", () -> sentinels.get() > 0);
    assertThat(hints).hasValue(0);
  }

  @Test
  default void hints_ofAClosedSubscription_comeNoMore() {
    AtomicInteger closed = new AtomicInteger();
    AtomicInteger kept = new AtomicInteger();
    HintSubscription subscription = store().subscribe(KEY, epoch -> closed.incrementAndGet());
    HintSubscription other = store().subscribe(KEY, epoch -> kept.incrementAndGet());
    assertThat(await(subscription.ready())).isTrue();
    assertThat(await(other.ready())).isTrue();
    subscription.close();
    subscription.close();
    triggerNotification(KEY);
    harness().awaitUntil("the hint", () -> kept.get() > 0);
    assertThat(closed).hasValue(0);
    other.close();
  }

  @Test
  default void hints_withoutTheRightToTheChannel_areMissedAndEverythingElseWorks() {
    AcquireReply lease = acquireLease("a");
    acquire(requestBy("b"));
    harness().console().command("ACL", "SETUSER", "default", "resetchannels");
    try {
      FillStore other = open(harness().environment());
      HintSubscription refused = other.subscribe(KEY, epoch -> {});
      assertThat(await(refused.ready())).isFalse();
      refused.close();
      assertThat(
              await(
                  other.fill(
                      new FillRequest(
                          KEY, ownerId("a"), entry(lease, randomBytes(9)), LONG_MILLIS))))
          .isEqualTo(FillOutcome.STORED);
      assertThat(await(other.read(KEY))).isInstanceOf(ReadReply.Found.class);
      await(other.invalidate(KEY, 0));
    } finally {
      harness().console().command("ACL", "SETUSER", "default", "allchannels");
    }
  }

  /** Tests that watchers are notified of writes and invalidations, but not of fills. */
  @Test
  default void watch_changesOfASpace_areToldToOthersAndNoFills() {
    FillStore other = open(harness().environment());
    List<String> received = new CopyOnWriteArrayList<>();
    HintSubscription watch =
        other.watch(
            CACHE_PREFIX,
            new ChangeListener() {
              @Override
              public void changed(StoreKey changed) {
                received.add("changed " + changed);
              }

              @Override
              public void raised(String label, long barrierMillis) {
                received.add(label + " " + barrierMillis);
              }

              @Override
              public void missed() {
                received.add("missed");
              }
            });
    assertThat(await(watch.ready())).isTrue();
    AcquireReply lease =
        await(store().acquire(requestBy("a").forKey(KEY_WITH_CACHE_PREFIX).build()));
    await(
        store()
            .fill(
                new FillRequest(
                    KEY_WITH_CACHE_PREFIX,
                    ownerId("a"),
                    entry(lease, randomBytes(9)),
                    LONG_MILLIS)));
    await(store().put(KEY_WITH_CACHE_PREFIX, freshEntry(), LONG_MILLIS, LONG_MILLIS));
    await(store().expire(KEY_WITH_CACHE_PREFIX, 0));
    await(store().invalidate(KEY_WITH_CACHE_PREFIX, 0));
    // This StoreKey was built without a cache prefix, so its invalidation is not published.
    await(store().invalidate(KEY, 0));
    long raised = invalidateTestTag(0);
    harness().awaitUntil("the last message", () -> received.contains("tred " + raised));
    assertThat(received)
        .containsExactly(
            "changed tck:cache:key",
            "changed tck:cache:key",
            "changed tck:cache:key",
            "tred " + raised);
    watch.close();
  }

  private void triggerNotification(StoreKey valueKey) {
    await(store().acquire(requestBy("hint-holder").forKey(valueKey).build()));
    await(store().acquire(requestBy("hint-waiter").forKey(valueKey).build()));
    await(store().invalidate(valueKey, 0));
  }
}
