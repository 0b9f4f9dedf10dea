/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import dev.paddock.spi.HintSubscription;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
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
  private final ReentrantLock lock = new ReentrantLock();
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
    lock.lock();
    try {
      if (closed || session == null || watchedSession == session) {
        return;
      }
      watchedSession = session;
    } finally {
      lock.unlock();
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
        lock.lock();
        try {
          // Forget the session, so that ensureWatching() retries after a reconnect.
          watchedSession = null;
        } finally {
          lock.unlock();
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
    lock.lock();
    try {
      return closed;
    } finally {
      lock.unlock();
    }
  }

  private void onEvent(WatchedEvent event) {
    Session session;
    lock.lock();
    try {
      session = watchedSession;
      if (closed || session == null || event.getType() == Watcher.Event.EventType.None) {
        return;
      }
    } finally {
      lock.unlock();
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
    lock.lock();
    try {
      if (closed) {
        return;
      }
      closed = true;
      session = watchedSession;
    } finally {
      lock.unlock();
    }
    ready.complete(false);
    onClose.run();
    if (session != null) {
      session.unwatch(path, watcher);
    }
  }
}
