/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import dev.paddock.CacheEvent;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseListener;
import dev.paddock.PaddockListener;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Delivers events to listeners. It catches their exceptions, and logs only the first. */
public final class EventDispatcher<E> {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  private final List<Registration<E>> listeners;
  private final AtomicBoolean failureLogged = new AtomicBoolean();

  private record Registration<E>(Object listener, Consumer<E> callback) {}

  private EventDispatcher(List<Registration<E>> listeners) {
    this.listeners = listeners;
  }

  public static EventDispatcher<CacheEvent> ofCaches(List<PaddockListener> listeners) {
    return new EventDispatcher<>(
        listeners.stream()
            .map(listener -> new Registration<CacheEvent>(listener, listener::onEvent))
            .toList());
  }

  public static EventDispatcher<LeaseEvent> ofLeases(List<LeaseListener> listeners) {
    return new EventDispatcher<>(
        listeners.stream()
            .map(listener -> new Registration<LeaseEvent>(listener, listener::onEvent))
            .toList());
  }

  public boolean hasListeners() {
    return !listeners.isEmpty();
  }

  public void emit(E event) {
    for (Registration<E> each : listeners) {
      invokeListener(each.listener(), () -> each.callback().accept(event));
    }
  }

  public void invokeListener(Object listener, Runnable callback) {
    try {
      callback.run();
    } catch (Throwable e) {
      if (failureLogged.compareAndSet(false, true)) {
        LOGGER.log(
            System.Logger.Level.WARNING,
            "listener "
                + listener.getClass().getName()
                + " threw; this is reported once, and events go to the other listeners",
            e);
      }
    }
  }

  /** Returns whether this thread is inside a listener. Slow, because it walks the stack. */
  public static boolean isInsideListener() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames
                .skip(1)
                .anyMatch(frame -> frame.getClassName().equals(EventDispatcher.class.getName())));
  }
}
