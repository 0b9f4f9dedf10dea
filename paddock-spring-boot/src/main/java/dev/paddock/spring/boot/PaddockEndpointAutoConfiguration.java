/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.HotKeys;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.Paddock;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.spring.boot.internal.actuator.ReportListeners;
import java.util.List;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** Registers the {@code paddock} actuator endpoint and its listeners if the endpoint is exposed. */
@AutoConfiguration(after = PaddockAutoConfiguration.class)
@ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
@ConditionalOnBean(Paddock.class)
@ConditionalOnAvailableEndpoint(endpoint = PaddockEndpoint.class)
@Import(ReportListeners.class)
public final class PaddockEndpointAutoConfiguration {
  public PaddockEndpointAutoConfiguration() {}

  @Bean
  PaddockEndpoint paddockEndpoint(HotKeys hotKeys, ConfigurableListableBeanFactory beans) {
    return new PaddockEndpoint(beans, hotKeys, () -> leasesHeld(beans));
  }

  /** Returns the held leases. Skips lazy lock beans that do not exist yet, to avoid connecting. */
  private static List<Lease> leasesHeld(ConfigurableListableBeanFactory beans) {
    return Beans.existingSingletons(beans, LeaseLock.class).stream()
        .flatMap(lock -> lock.held().stream())
        .toList();
  }
}
