/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Delivers cache or lock events to listener beans, and buffers them until those beans exist.
 * Creating the listeners eagerly could cause a dependency cycle. A bean may use a cache or lock
 * during its initialization, and a listener or its meter registry may depend on that bean.
 */
public final class ListenerBeans<L> {
  private static final int MAX_BUFFERED_EVENTS = 10_000;

  private final ObjectProvider<L> provider;
  private final boolean hasListenerBeans;
  private final Queue<Consumer<List<L>>> pendingActions = new ArrayDeque<>();
  private final AtomicInteger startupEventCount = new AtomicInteger();
  private final AtomicBoolean failureLogged = new AtomicBoolean();
  private volatile @Nullable List<L> listeners;

  public ListenerBeans(ListableBeanFactory beans, Class<L> type) {
    this.provider = beans.getBeanProvider(type);
    this.hasListenerBeans =
        BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false).length > 0;
  }

  /**
   * Returns the listeners to register with a {@code Paddock} or {@code LeaseLock}. Until the
   * listener beans exist, returns {@code relay}, a listener that must pass events to {@link #emit}.
   */
  public List<L> listenersOrRelay(L relay) {
    List<L> known = listeners;
    if (known != null) {
      return known;
    }
    return hasListenerBeans ? List.of(relay) : List.of();
  }

  public void emit(Consumer<L> event) {
    List<L> known = listeners;
    if (known != null) {
      deliver(event, known);
    } else if (startupEventCount.incrementAndGet() <= MAX_BUFFERED_EVENTS) {
      whenListenersExist(recipients -> deliver(event, recipients));
    }
  }

  private void deliver(Consumer<L> event, List<L> recipients) {
    for (L listener : recipients) {
      try {
        event.accept(listener);
      } catch (Throwable e) {
        if (failureLogged.compareAndSet(false, true)) {
          Logs.of(ListenerBeans.class)
              .warn(
                  "listener " + listener.getClass().getName() + " threw; this is reported once", e);
        }
      }
    }
  }

  /** Runs an action once the listener beans exist, after any events that were buffered earlier. */
  public void whenListenersExist(Consumer<List<L>> action) {
    List<L> known;
    synchronized (pendingActions) {
      known = listeners;
      if (known == null) {
        pendingActions.add(action);
        return;
      }
    }
    action.accept(known);
  }

  public void resolveListeners() {
    List<L> found = provider.orderedStream().toList();
    while (true) {
      Consumer<List<L>> next;
      synchronized (pendingActions) {
        next = pendingActions.poll();
        if (next == null) {
          listeners = found;
          return;
        }
      }
      next.accept(found);
    }
  }
}
