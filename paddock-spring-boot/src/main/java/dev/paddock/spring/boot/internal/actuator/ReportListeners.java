/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.HotKeys;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/**
 * Registers the listeners that feed the report. They cost an event per call, so they are imported
 * only if the endpoint or the report log is on.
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
