/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.Paddock;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** Logs the report at an interval. It needs neither the actuator nor Micrometer. */
@AutoConfiguration(afterName = "dev.paddock.spring.boot.PaddockAutoConfiguration")
@ConditionalOnBean({Paddock.class, PaddockProperties.class})
@ConditionalOnProperty("paddock.report-interval")
@Import(ReportListeners.class)
public final class ReportLogAutoConfiguration {
  @Bean
  ReportLog paddockReportLog(ConfigurableListableBeanFactory beans, PaddockProperties properties) {
    return new ReportLog(() -> ReportBuilder.of(beans), properties.getReportInterval());
  }
}
