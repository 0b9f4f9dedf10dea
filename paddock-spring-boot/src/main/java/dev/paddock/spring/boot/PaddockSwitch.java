/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

/**
 * Switches stampede protection on or off at runtime, in this process.
 *
 * <pre>{@code
 * paddockSwitch.set("products", ProtectionMode.OBSERVE);
 * paddockSwitch.setAll(ProtectionMode.OFF);
 * }</pre>
 *
 * <p>A switch needs no Redis, is logged, and lasts until the next switch or a restart. When
 * protection ends, waiting callers run their method immediately, and loads in progress finish. A
 * thread that is inside a Redis command still waits for its reply or timeout. A Spring Cloud
 * refresh can reduce protection further, but never restores protection that was switched off here.
 * The caches of {@link PaddockCacheManager} are always protected. All methods are thread-safe.
 *
 * <p>After protection is switched off, a failed write is still replayed as an eviction, which keeps
 * the value of a later put. Writes also still revoke leases in the background, because other
 * instances may be protected.
 */
public interface PaddockSwitch {
  /** Returns the current mode of the cache or cache-aside with this name. */
  ProtectionMode get(String cache);

  /**
   * Switches one cache, which need not have been used yet. If a manager maps an annotation's cache
   * name to several caches, such as one for each tenant, that name switches them all.
   *
   * @param cache the name of a cache or cache-aside
   * @throws IllegalArgumentException if the name is empty or has control characters
   * @throws IllegalStateException if 1,024 other caches have been switched by name
   */
  void set(String cache, ProtectionMode mode);

  /** Switches every cache, overriding its properties and earlier switches. */
  void setAll(ProtectionMode mode);

  /** Returns every cache to the mode that its properties give it. */
  void reset();
}
