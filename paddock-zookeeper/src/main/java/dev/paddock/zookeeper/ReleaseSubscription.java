/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import dev.paddock.spi.HintSubscription;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.jspecify.annotations.Nullable;

/**
 * Notifies a waiter when a lock's node is deleted. A watch fires only once, so this class sets a
 * new watch after each event. If the node is missing at that moment, the waiter is notified too.
 * The client restores watches after a reconnect, but a new session needs {@link #ensureWatching}.
 */
final class ReleaseSubscription implements HintSubscription {
  private final SessionTracker sessionTracker;
  private final String path;
  private final Runnable onRelease;
  private final Runnable onClose;
  private final CompletableFuture<Boolean> ready = new CompletableFuture<>();
  private final Watcher watcher = this::onEvent;
  private final Object lock = new Object();
  private boolean closed;
  private @Nullable Session watchedSession;

  ReleaseSubscription(
      SessionTracker sessionTracker, String path, Runnable onRelease, Runnable onClose) {
    this.sessionTracker = sessionTracker;
    this.path = path;
    this.onRelease = onRelease;
    this.onClose = onClose;
  }

  @SuppressWarnings("ReferenceEquality") // Each session has exactly one instance.
  void ensureWatching() {
    Session session = sessionTracker.current();
    synchronized (lock) {
      if (closed || session == null || watchedSession == session) {
        return;
      }
      watchedSession = session;
    }
    setWatch(session);
  }

  private void setWatch(Session session) {
    CompletionStage<?> setting = session.watch(path, watcher);
    setting.whenComplete((stat, error) -> {
      if (error == null) {
        onWatchSet(false);
      } else if (ZkErrors.hasCode(error, KeeperException.Code.NONODE)) {
        onWatchSet(true);
      } else {
        synchronized (lock) {
          // Forget the session, so that ensureWatching() retries after a reconnect.
          watchedSession = null;
        }
        ready.complete(false);
      }
    });
  }

  private void onWatchSet(boolean lockIsFree) {
    if (!ready.complete(true) && lockIsFree && !isClosed()) {
      onRelease.run();
    }
  }

  private boolean isClosed() {
    synchronized (lock) {
      return closed;
    }
  }

  private void onEvent(WatchedEvent event) {
    Session session;
    synchronized (lock) {
      session = watchedSession;
      if (closed || session == null || event.getType() == Watcher.Event.EventType.None) {
        return;
      }
    }
    if (event.getType() == Watcher.Event.EventType.NodeDeleted) {
      onRelease.run();
    }
    setWatch(session);
  }

  @Override
  public CompletionStage<Boolean> ready() {
    return ready;
  }

  @Override
  public void close() {
    Session session;
    synchronized (lock) {
      if (closed) {
        return;
      }
      closed = true;
      session = watchedSession;
    }
    ready.complete(false);
    onClose.run();
    if (session != null) {
      session.unwatch(path, watcher);
    }
  }
}
