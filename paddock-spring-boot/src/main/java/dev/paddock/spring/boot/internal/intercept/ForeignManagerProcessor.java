/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.intercept;

import dev.paddock.spring.boot.internal.PropertyBinding;
import dev.paddock.spring.boot.internal.foreign.ForeignCaches;
import dev.paddock.spring.boot.internal.foreign.ForeignProxies;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.cache.CacheManager;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;

/** Applies {@link ForeignProxies} to the cache managers, if any cache is to be coordinated. */
public final class ForeignManagerProcessor implements BeanPostProcessor, PriorityOrdered {
  private final Environment environment;
  private final ForeignProxies proxies;

  public ForeignManagerProcessor(BeanFactory beans, Environment environment) {
    this.environment = environment;
    this.proxies =
        new ForeignProxies(
            SingletonSupplier.of(
                    () -> beans.getBean(Protection.BEAN_NAME, Protection.class).foreign())
                ::obtain);
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    return bean instanceof CacheManager manager && isRequested() ? proxies.around(manager) : bean;
  }

  /** A manager may be created before all post-processors, which is too early for other beans. */
  private boolean isRequested() {
    try {
      return ForeignCaches.requestedBy(PropertyBinding.bind(environment)) != null;
    } catch (BindException e) {
      // The properties bean reports it.
      return false;
    }
  }

  @Override
  public int getOrder() {
    return Ordered.LOWEST_PRECEDENCE;
  }
}
