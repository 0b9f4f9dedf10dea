/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.spring.boot.internal.lock.sharing.CommitWatch;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Applies a {@link CommitWatch} to reactive leased methods, inside their transactions. It is
 * appended to finished proxies, because no advisor bean can be ordered after the transaction
 * advice.
 */
@SuppressWarnings("serial") // A proxy with a LeasedInterceptor cannot be serialized.
final class CommitWatchAdvisor extends StaticMethodMatcherPointcutAdvisor {
  private static final MethodInterceptor ADVICE = call -> CommitWatch.watch(call.proceed());

  private final LeasedInterceptor interceptor;

  private CommitWatchAdvisor(LeasedInterceptor interceptor) {
    super(ADVICE);
    this.interceptor = interceptor;
  }

  static void addIfTransactional(Object bean, LeasedInterceptor interceptor) {
    for (Object layer = bean;
        layer instanceof Advised proxy;
        layer = AopProxyUtils.getSingletonTarget(layer)) {
      if (isTransactional(proxy) && !proxy.isFrozen() && proxy.indexOf(ADVICE) < 0) {
        proxy.addAdvisor(new CommitWatchAdvisor(interceptor));
      }
    }
  }

  private static boolean isTransactional(Advised proxy) {
    return Arrays.stream(proxy.getAdvisors())
        .anyMatch(advisor -> advisor.getAdvice() instanceof TransactionInterceptor);
  }

  @Override
  public boolean matches(Method method, Class<?> targetClass) {
    return interceptor.matchesReactive(method, targetClass);
  }
}
