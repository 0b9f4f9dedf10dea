/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import java.util.Arrays;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.HotSwappableTargetSource;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Sees through the proxy of a connection factory that Spring Cloud replaces on a refresh. Unlike
 * other scopes, this one gives all threads the same bean. The first call after a refresh creates
 * that bean, which may block, so it must not come from an event loop or a timer.
 */
final class RefreshScopedFactory {
  private static final String ADVICE_CLASS =
      "org.springframework.cloud.context.scope.GenericScope$LockedScopedProxyFactoryBean";

  private RefreshScopedFactory() {}

  static boolean matches(RedisConnectionFactory factory) {
    return factory instanceof Advised proxy
        && Arrays.stream(proxy.getAdvisors())
            .anyMatch(advisor -> advisor.getAdvice().getClass().getName().equals(ADVICE_CLASS));
  }

  /** Returns the scope's current bean, or the argument if it is not refresh-scoped. */
  static RedisConnectionFactory currentBean(RedisConnectionFactory factory) {
    return matches(factory) ? FactoryAddress.currentTarget(factory) : factory;
  }

  /**
   * Returns a factory to borrow connections from. For a refresh-scoped one, that is a proxy with
   * the bean's class, even if the application declared an interface. Only {@code getConnection}
   * consults the scope. Any thread may call the other methods, which go to the latest bean.
   */
  static RedisConnectionFactory lender(RedisConnectionFactory factory) {
    if (!matches(factory)) {
      return factory;
    }
    HotSwappableTargetSource latest = new HotSwappableTargetSource(currentBean(factory));
    MethodInterceptor followRefresh =
        call -> {
          if (!call.getMethod().getName().equals("getConnection")) {
            return call.proceed();
          }
          RedisConnectionFactory current = currentBean(factory);
          latest.swap(current);
          return current.getConnection();
        };
    ProxyFactory proxy = new ProxyFactory();
    proxy.setTargetSource(latest);
    proxy.setProxyTargetClass(true);
    proxy.addAdvice(followRefresh);
    return (RedisConnectionFactory) proxy.getProxy(factory.getClass().getClassLoader());
  }
}
