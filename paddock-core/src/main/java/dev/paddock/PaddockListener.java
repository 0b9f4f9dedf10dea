/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Receives cache events, for metrics and logging. Register it with {@link
 * Paddock.Builder#listener}.
 *
 * <p>A listener runs on the thread where the event happens, never under a lock. It must be
 * thread-safe and must not block. The first exception from a listener is logged to {@code
 * dev.paddock}, and later ones are ignored. Without a listener, no events are created.
 */
@FunctionalInterface
public interface PaddockListener {
  void onEvent(CacheEvent event);
}
