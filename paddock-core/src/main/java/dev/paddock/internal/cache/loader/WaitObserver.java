/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.loader;

import dev.paddock.CacheEvent;
import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.Loader;
import dev.paddock.PaddockListener;
import java.util.function.Consumer;

/**
 * An optional callback for loaders whose caller has to wait. If a {@link Loader} also implements
 * this interface, it is notified when its call waits for another caller's load or for a load
 * permit, for example to record a tracing span. To count waits, listen for {@link
 * CacheEvent.WaitEnded} instead.
 *
 * <p>The callbacks run on the thread where the wait begins or ends, and must not block. Their
 * exceptions are handled like those of a {@link PaddockListener}. Bulk loaders are not notified.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface WaitObserver {
  /**
   * Called when a wait begins.
   *
   * @return a callback that is called once, when the wait ends
   */
  Consumer<WaitEnd> waitBegins();
}
