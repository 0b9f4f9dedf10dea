/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.coordinated;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.internal.settings.CacheOptions;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.support.NoOpCacheManager;

final class L1CacheDetectorTest {
  @ParameterizedTest
  @ValueSource(strings = {"prices", "shop:prices"})
  void inMemoryCache_withTheNameOfAnotherManagersCache_isDetectedAsL1BeforeAnyRead(String name) {
    L1CacheDetector detector = new L1CacheDetector();
    NoOpCacheManager manager = new NoOpCacheManager();
    detector.recordManager(name, manager);

    assertThat(detector.isL1Cache(CacheOptions.engineCacheName(name), new ConcurrentMapCache(name)))
        .isTrue();
    assertThat(manager.getCacheNames()).containsExactly(name);
  }
}
