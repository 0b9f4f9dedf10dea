/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Receives the events of a {@link LeaseLock}, for metrics and logging. Register it with {@link
 * LeaseLock.Builder#listener}.
 *
 * <p>A listener runs on the thread where the event happens, never under a lock. It must be
 * thread-safe and must not block. The first exception from a listener is logged to {@code
 * dev.paddock}, and later ones are ignored.
 */
@FunctionalInterface
public interface LeaseListener {
  /** Handles an event. */
  void onEvent(LeaseEvent event);
}
