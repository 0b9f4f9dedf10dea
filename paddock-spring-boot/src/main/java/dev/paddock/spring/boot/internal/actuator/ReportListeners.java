/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.HotKeys;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Registers the cache report's listeners. Imported only if needed, as they run on every call. */
public final class ReportListeners {
  @Bean
  @ConditionalOnMissingBean
  HotKeys paddockHotKeys() {
    return HotKeys.create();
  }

  @Bean
  CacheCounts paddockCacheCounts() {
    return new CacheCounts();
  }
}
