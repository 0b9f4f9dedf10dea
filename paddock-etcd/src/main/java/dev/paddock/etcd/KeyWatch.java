/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import dev.paddock.spi.Environment;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Watches a key for deletion. A broken watch is recreated on the currently preferred etcd member.
 *
 * <p>jetcd calls listeners under its own lock, so events are handled on the executor.
 */
final class KeyWatch {
  private static final long RETRY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Receives a watch's events on the executor. Its methods must not block or throw. */
  interface Listener {
    /** Called when the watch is active. If it was recreated, events may have been missed. */
    void onReady(boolean recreated);

    /** Called when the key is deleted or its etcd lease expires. */
    void onDeleted();

    void onBroken();
  }

  private final Supplier<Watch> client;
  private final Environment environment;
  private final ByteSequence key;
  private final Listener listener;
  private final AtomicBoolean firstAttemptOver = new AtomicBoolean();
  private final ReentrantLock lock = new ReentrantLock();
  private boolean closed;
  private Watch.@Nullable Watcher watcher;
  private Environment.@Nullable Timer restartTimer;

  KeyWatch(Supplier<Watch> client, Environment environment, ByteSequence key, Listener listener) {
    this.client = client;
    this.environment = environment;
    this.key = key;
    this.listener = listener;
  }

  /** Starts watching from the given revision, or from now if it is 0. */
  void start(long revision) {
    StreamListener streamListener = new StreamListener();
    Watch.Watcher created;
    try {
      created =
          client
              .get()
              .watch(
                  key,
                  WatchOption.builder()
                      .withRevision(revision)
                      .withNoPut(true)
                      .withCreateNotify(true)
                      .withRequireLeader(true)
                      .build(),
                  streamListener);
    } catch (RuntimeException e) {
      streamListener.onError(e);

      return;
    }
    lock.lock();
    try {
      // If the stream has already failed, its restart may have found no watcher to close. jetcd
      // would then resume this one and keep it for good.
      if (!closed && !streamListener.ended.get()) {
        watcher = created;
        return;
      }
    } finally {
      lock.unlock();
    }
    created.close();
  }

  /** Closes the watch. A notification in progress may still be delivered. Idempotent. */
  void close() {
    Watch.Watcher open;
    lock.lock();
    try {
      closed = true;
      open = watcher;
      watcher = null;
      if (restartTimer != null) {
        restartTimer.cancel();
        restartTimer = null;
      }
    } finally {
      lock.unlock();
    }
    if (open != null) {
      open.close();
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

  private void dispatch(Runnable task) {
    try {
      environment
          .executor()
          .execute(() -> {
            if (!isClosed()) {
              task.run();
            }
          });
    } catch (RejectedExecutionException e) {
      // Drop the event, because the LeaseLock has been closed.
      return;
    }
  }

  private void scheduleRestart() {
    Watch.Watcher old;
    lock.lock();
    try {
      if (closed) {
        return;
      }
      old = watcher;
      watcher = null;
      restartTimer = environment.schedule(() -> start(0), RETRY_DELAY_NANOS);
    } catch (RejectedExecutionException e) {
      return;
    } finally {
      lock.unlock();
    }
    if (old != null) {
      old.close();
    }
  }

  private final class StreamListener implements Watch.Listener {
    private final AtomicBoolean ended = new AtomicBoolean();

    @Override
    public void onNext(WatchResponse response) {
      if (response.isCreatedNotify()) {
        boolean recreated = firstAttemptOver.getAndSet(true);
        dispatch(() -> listener.onReady(recreated));
      }
      for (WatchEvent event : response.getEvents()) {
        if (event.getEventType() == WatchEvent.EventType.DELETE) {
          dispatch(listener::onDeleted);
        }
      }
    }

    @Override
    public void onError(Throwable error) {
      dispatch(listener::onBroken);
      onCompleted();
    }

    @Override
    public void onCompleted() {
      if (ended.compareAndSet(false, true)) {
        firstAttemptOver.set(true);
        dispatch(KeyWatch.this::scheduleRestart);
      }
    }
  }
}
