/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.config;

import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.SpringFeatures;
import dev.paddock.spring.boot.internal.intercept.ProtectingCacheInterceptor;
import dev.paddock.spring.boot.internal.intercept.ProtectionContext;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;

/** Replaces Spring's cache interceptor with Paddock's, unless the application has subclassed it. */
public final class CacheInterceptorProcessor implements BeanPostProcessor, PriorityOrdered {
  private final BeanFactory beans;

  public CacheInterceptorProcessor(BeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    return bean.getClass() == CacheInterceptor.class
            && SpringFeatures.INTERCEPTOR_UNSUPPORTED_REASON == null
        ? new ProtectingCacheInterceptor(
            (CacheInterceptor) bean,
            beans,
            Beans.memoize(
                () -> beans.getBean(ProtectionContext.BEAN_NAME, ProtectionContext.class)))
        : bean;
  }

  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }
}
