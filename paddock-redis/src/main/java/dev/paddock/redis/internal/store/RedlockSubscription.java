/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.internal.SerialExecutor;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Merges the release notifications of all servers into one callback per release. Once a majority
 * has sent a notification, the callback runs within 4 ms. A majority may never send one, because a
 * server that knows of no waiter sends nothing. Without a majority, the callback runs 10 to 30 ms
 * after the first notification. Both delays are random, so that waiting processes do not ask
 * together and split the vote.
 */
final class RedlockSubscription implements HintSubscription {
  private static final long MAX_JITTER_NANOS = TimeUnit.MILLISECONDS.toNanos(4);
  private static final long MAJORITY_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final RedlockGroup group;
  private final Runnable onRelease;
  private final SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
  private final List<HintSubscription> subscriptions = new ArrayList<>();
  private final CompletableFuture<Boolean> ready = new CompletableFuture<>();

  // Only tasks on `serial` access the fields below.
  private final long[] notificationsByServer;
  private long reportedReleases;
  private Environment.@Nullable Timer timer;
  private boolean onlyMinorityReleased;
  private boolean closed;
  private int subscribedCount;
  private int failedCount;

  private RedlockSubscription(RedlockGroup group, Runnable onRelease) {
    this.group = group;
    this.onRelease = onRelease;
    this.notificationsByServer = new long[group.size()];
  }

  static HintSubscription subscribe(RedlockGroup group, String name, Runnable onRelease) {
    RedlockSubscription subscription = new RedlockSubscription(group, onRelease);
    byte[] channel = RedlockKeys.forLock(name)[0];
    subscription.serial.execute(() -> subscription.subscribeOnAllServers(channel));
    return subscription;
  }

  private void subscribeOnAllServers(byte[] channel) {
    for (RedlockServer server : group.servers()) {
      HintSubscription subscription =
          server
              .transport()
              .subscribe(channel, message -> serial.execute(() -> onNotification(server.index())));
      subscriptions.add(subscription);
      subscription
          .ready()
          .whenComplete((ok, error) ->
              serial.execute(() -> onSubscribed(error == null && Boolean.TRUE.equals(ok))));
    }
  }

  private void onSubscribed(boolean ok) {
    if (ok) {
      subscribedCount++;
    } else {
      failedCount++;
    }
    if (subscribedCount >= group.majority()) {
      ready.complete(true);
    } else if (group.size() - failedCount < group.majority()) {
      ready.complete(false);
    }
  }

  private void onNotification(int server) {
    if (closed) {
      return;
    }
    notificationsByServer[server]++;
    if (notificationsByServer[server] <= reportedReleases) {
      // Ignore this notification, because the waiter has already been told of this release.
      return;
    }
    long[] sorted = notificationsByServer.clone();
    Arrays.sort(sorted);
    boolean majority = sorted[sorted.length - group.majority()] > reportedReleases;
    if (majority && (timer == null || onlyMinorityReleased)) {
      notifyWaiterAfter((long) (MAX_JITTER_NANOS * group.randomFraction()), false);
    } else if (timer == null) {
      notifyWaiterAfter(
          MAJORITY_WAIT_NANOS / 2 + (long) (MAJORITY_WAIT_NANOS * group.randomFraction()), true);
    }
  }

  private void notifyWaiterAfter(long nanos, boolean onlyMinority) {
    if (timer != null) {
      timer.cancel();
    }
    onlyMinorityReleased = onlyMinority;
    timer = group.schedule(() -> serial.execute(this::notifyWaiter), nanos);
  }

  private void notifyWaiter() {
    timer = null;
    if (closed) {
      return;
    }
    reportedReleases = Arrays.stream(notificationsByServer).max().orElse(0);
    // If a server has missed releases, raise its notification count. Otherwise the count would lag
    // behind reportedReleases forever, and the server's notifications would look like duplicates.
    for (int i = 0; i < notificationsByServer.length; i++) {
      notificationsByServer[i] = Math.max(notificationsByServer[i], reportedReleases - 1);
    }
    onRelease.run();
  }

  @Override
  public CompletionStage<Boolean> ready() {
    return ready.minimalCompletionStage();
  }

  @Override
  public void close() {
    serial.execute(() -> {
      if (closed) {
        return;
      }
      closed = true;
      if (timer != null) {
        timer.cancel();
      }
      subscriptions.forEach(HintSubscription::close);
      ready.complete(false);
    });
  }
}
