/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.cache.coordinated.CoordinatedCaches;
import dev.paddock.spring.boot.internal.cache.coordinated.RevokingProxyFactory;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.PropertyBinding;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.cache.CacheManager;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.env.Environment;

/** Proxies the cache managers with {@link RevokingProxyFactory} if any cache is coordinated. */
public final class CoordinatedManagerProcessor implements BeanPostProcessor, PriorityOrdered {
  private final ConfigurableListableBeanFactory beans;
  private final Environment environment;
  private final RevokingProxyFactory proxyFactory;
  private volatile @Nullable CoordinatedCaches caches;

  public CoordinatedManagerProcessor(
      ConfigurableListableBeanFactory beans, Environment environment) {
    this.beans = beans;
    this.environment = environment;
    this.proxyFactory =
        new RevokingProxyFactory(this::cachesIfStarted, Beans.memoize(this::properties));
  }

  private @Nullable CoordinatedCaches cachesIfStarted() {
    if (caches == null && beans.containsSingleton(ProtectionContext.BEAN_NAME)) {
      caches =
          beans.getBean(ProtectionContext.BEAN_NAME, ProtectionContext.class).coordinatedCaches();
    }
    CoordinatedCaches coordinatedCaches = caches;
    return coordinatedCaches != null && coordinatedCaches.isCoordinating()
        ? coordinatedCaches
        : null;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    return bean instanceof CacheManager manager && isCoordinationRequested()
        ? proxyFactory.proxyIfNeeded(manager)
        : bean;
  }

  private boolean isCoordinationRequested() {
    return CoordinatedCaches.findEnablingProperty(properties()) != null;
  }

  /**
   * Binds a copy of the properties. Ignores invalid values, so that a Spring Cloud refresh does not
   * fail here. The properties bean already reports those values.
   */
  private PaddockProperties properties() {
    return PropertyBinding.bind(environment, new IgnoreErrorsBindHandler());
  }

  @Override
  public int getOrder() {
    return Ordered.LOWEST_PRECEDENCE;
  }
}
