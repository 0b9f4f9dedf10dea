/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * Lets Paddock adopt a cache manager that you build yourself, without setting a final field.
 *
 * <pre>{@code
 * RedisCacheWriter writer = RedisCacheWriter.nonLockingRedisCacheWriter(factory);
 * return RedisCacheManager.builder(AdoptableCacheWriter.of(writer)).build();
 * }</pre>
 *
 * <p>Without this, Paddock replaces the manager's writer by reflection, for which JDK 26 and later
 * print a warning. The manager that Spring Boot creates needs neither this wrapper nor reflection.
 */
public final class AdoptableCacheWriter {
  private AdoptableCacheWriter() {}

  /**
   * Wraps a cache writer. If Paddock or adoption is switched off, the result only delegates.
   *
   * @param writer the innermost writer, which sends the Redis commands; put your own decorators
   *     around the result
   * @return the writer to build the cache manager with
   */
  public static RedisCacheWriter of(RedisCacheWriter writer) {
    return AdoptedWriter.wrapInProxy(requireNonNull(writer, "writer"));
  }
}
