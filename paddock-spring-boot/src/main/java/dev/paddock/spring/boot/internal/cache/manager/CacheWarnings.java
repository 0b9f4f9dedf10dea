/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.spring.boot.internal.Logs;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.Log;

/** Logs warnings about one cache, once for each of up to 100 subjects. Thread-safe. */
final class CacheWarnings {
  static final String ADOPTION_ADVICE =
      "With spring.cache.type=redis and @EnableCaching, Paddock adopts Spring's RedisCacheManager,"
          + " which keeps its serializer and behavior";

  private static final int MAX_WARNINGS = 100;
  private static final Log log = Logs.named("PaddockCacheManager");

  private final String cacheName;
  private final Set<Object> warnedSubjects = ConcurrentHashMap.newKeySet();

  CacheWarnings(String cacheName) {
    this.cacheName = cacheName;
  }

  void warnOnce(Object subject, String message) {
    if (warnedSubjects.size() < MAX_WARNINGS && warnedSubjects.add(subject)) {
      log.warn(Logs.escape("cache \"" + cacheName + "\": " + message));
    }
  }
}
