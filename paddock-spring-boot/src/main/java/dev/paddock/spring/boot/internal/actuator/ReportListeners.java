/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.HotKeys;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/**
 * Registers the listeners that feed the cache report. It is imported only if the report is used,
 * because listeners add an event to every cache call.
 */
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
