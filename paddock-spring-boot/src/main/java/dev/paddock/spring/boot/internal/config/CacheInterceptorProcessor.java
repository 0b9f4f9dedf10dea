/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.config;

import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.SpringFeatures;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectingCacheInterceptor;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import java.util.function.BooleanSupplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;

/** Replaces Spring's cache interceptor with Paddock's, unless the application has subclassed it. */
public final class CacheInterceptorProcessor implements BeanPostProcessor, PriorityOrdered {
  private final BeanFactory beans;
  private final BooleanSupplier hasOwnManager;

  public CacheInterceptorProcessor(BeanFactory beans, BooleanSupplier hasOwnManager) {
    this.beans = beans;
    this.hasOwnManager = hasOwnManager;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean.getClass() != CacheInterceptor.class
        || SpringFeatures.INTERCEPTOR_UNSUPPORTED_REASON != null) {
      return bean;
    }
    var interceptor =
        new ProtectingCacheInterceptor(
            (CacheInterceptor) bean,
            beans,
            Beans.memoize(
                () -> beans.getBean(ProtectionContext.BEAN_NAME, ProtectionContext.class)));
    keepSpringsTrace(interceptor);
    return interceptor;
  }

  /**
   * Sends the trace of hits and misses to Spring's logger. Spring names that logger after the
   * interceptor's class, so the application's levels and appenders would not reach the subclass.
   *
   * <p>The field is final, and JDK 26 warns of the write, so it is written only while tracing.
   * Paddock's own manager reads after Spring's lookup, so there the trace would call every hit a
   * miss.
   */
  private void keepSpringsTrace(CacheInterceptor interceptor) {
    Log springLogger = LogFactory.getLog(CacheInterceptor.class);
    if (springLogger.isTraceEnabled() && !hasOwnManager.getAsBoolean()) {
      SpringInternals.setLogger(interceptor, springLogger);
    }
  }

  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }
}
