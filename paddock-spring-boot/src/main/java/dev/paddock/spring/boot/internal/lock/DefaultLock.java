/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.LeaseListener;
import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.internal.ListenerBeans;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds the auto-configured {@link LeaseLock}, which a call during startup may need before it is a
 * bean. It connects only when asked, because a later bean may be the one that starts Redis.
 */
public final class DefaultLock implements AutoCloseable {
  private final ListenerBeans<LeaseListener> listeners;
  private final Function<List<LeaseListener>, LeaseLock> builder;
  private final ReentrantLock building = new ReentrantLock();
  private volatile @Nullable LeaseLock built;

  /** The builder must look up no bean. */
  public DefaultLock(
      ListenerBeans<LeaseListener> listeners, Function<List<LeaseListener>, LeaseLock> builder) {
    this.listeners = listeners;
    this.builder = builder;
  }

  /** Returns the lock for its bean definition, where other beans may be created. */
  public LeaseLock asBean() {
    listeners.start();
    return get();
  }

  LeaseLock get() {
    building.lock();
    try {
      LeaseLock lock = built;
      if (lock == null) {
        lock =
            builder.apply(listeners.orRelay(event -> listeners.emit(each -> each.onEvent(event))));
        built = lock;
      }
      return lock;
    } finally {
      building.unlock();
    }
  }

  /** A failed startup may never have made the lock a bean. */
  @Override
  public void close() {
    LeaseLock lock = built;
    if (lock != null) {
      lock.close();
    }
  }
}
