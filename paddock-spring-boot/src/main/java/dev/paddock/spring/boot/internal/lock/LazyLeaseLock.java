/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.LeaseListener;
import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.internal.ListenerBeans;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds the auto-configured {@link LeaseLock} on first use, which may come before the lock's bean
 * exists. Connecting any sooner could fail, because a bean that is created later may start Redis.
 */
public final class LazyLeaseLock implements AutoCloseable {
  /** Whether the lock sends its commands through the application's connection factory. */
  final boolean borrowsFactory;

  private final ListenerBeans<LeaseListener> listeners;
  private final Function<List<LeaseListener>, LeaseLock> lockFactory;
  private final Object buildLock = new Object();
  private volatile @Nullable LeaseLock instance;

  /** The {@code lockFactory} runs under a lock, so it must not look up any beans. */
  public LazyLeaseLock(
      ListenerBeans<LeaseListener> listeners,
      boolean borrowsFactory,
      Function<List<LeaseListener>, LeaseLock> lockFactory) {
    this.listeners = listeners;
    this.borrowsFactory = borrowsFactory;
    this.lockFactory = lockFactory;
  }

  public LeaseLock startListenersAndGet() {
    listeners.resolveListeners();
    return get();
  }

  LeaseLock get() {
    synchronized (buildLock) {
      LeaseLock lock = instance;
      if (lock == null) {
        lock =
            lockFactory.apply(
                listeners.listenersOrRelay(event -> listeners.emit(each -> each.onEvent(event))));
        instance = lock;
      }
      return lock;
    }
  }

  /** Closes the lock. If startup fails before the lock becomes a bean, Spring cannot close it. */
  @Override
  public void close() {
    LeaseLock lock = instance;
    if (lock != null) {
      lock.close();
    }
  }
}
