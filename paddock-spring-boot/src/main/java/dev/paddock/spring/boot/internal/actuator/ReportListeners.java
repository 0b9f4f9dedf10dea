/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.HotKeys;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/**
 * Registers the listeners that collect data for the cache report. They run on every cache call, so
 * this class is imported only if the endpoint or the report log is enabled.
 */
public final class ReportListeners {
  @Bean
  @ConditionalOnMissingBean
  HotKeys paddockHotKeys() {
    return HotKeys.create();
  }

  @Bean
  StatsCollector paddockCacheCounts() {
    return new StatsCollector();
  }
}
