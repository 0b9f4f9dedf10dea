/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.Paddock;

/**
 * A bean that customizes the {@link Paddock.Builder}, for example to add a listener.
 *
 * <pre>
 * &#64;Bean
 * PaddockCustomizer hotKeyTracking(HotKeys hotKeys) {
 *   return builder -&gt; builder.listener(hotKeys);
 * }
 * </pre>
 *
 * <p>It is called for the {@link Paddock} bean and for each internal {@code Paddock} that protects
 * adopted caches, so it may run more than once. If it depends on the {@link CacheAsideFactory},
 * cache-asides are unprotected until all singletons exist.
 *
 * <p>Each option can be set only once. Do not set one that a {@code paddock.*} property sets, or
 * {@code store}, {@code closeOnShutdown} or {@code startWithoutStore}, which the auto-configuration
 * always sets. To change the store of the {@code Paddock} bean, define a {@link
 * dev.paddock.spi.StoreFactory} bean instead.
 *
 * <p>If you set an {@code environment}, create a new one in each call. Each {@code Paddock} closes
 * its environment, which would stop the timers of any other that shares it.
 */
@FunctionalInterface
public interface PaddockCustomizer {
  /** Customizes the builder before it connects. */
  void customize(Paddock.Builder builder);
}
