/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.HotKeys;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Listeners cost an event per call, so these are imported only where the report is read. */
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
