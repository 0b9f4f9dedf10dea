/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import java.util.ArrayList;
import java.util.List;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Connects the outbox to transaction managers and transactional proxies, whatever their order. */
final class OutboxHooks implements BeanPostProcessor {
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    // A repository's transaction advice is in a second proxy, behind the one that caches.
    boolean cached = false;
    for (Object each = bean;
        each instanceof Advised proxy;
        each = AopProxyUtils.getSingletonTarget(proxy)) {
      Advisor[] advisors = proxy.getAdvisors();
      for (int i = 0; i < advisors.length; i++) {
        cached |= advisors[i].getAdvice() instanceof CacheInterceptor;
        if (cached
            && advisors[i].getAdvice() instanceof TransactionInterceptor
            && !proxy.isFrozen()) {
          proxy.addAdvice(i + 1, (MethodInterceptor) OutboxCall::captureResult);
          break;
        }
      }
    }
    listenTo(bean);
    return bean;
  }

  static void listenTo(Object bean) {
    if (Fields.unproxied(bean) instanceof ConfigurableTransactionManager manager
        && manager instanceof PlatformTransactionManager
        && !manager.getTransactionExecutionListeners().contains(Listener.INSTANCE)) {
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      listeners.add(Listener.INSTANCE);
      manager.setTransactionExecutionListeners(listeners);
    }
  }

  private enum Listener implements TransactionExecutionListener {
    INSTANCE;

    /** Registers the rows now, so that they learn of the commit before any other callback. */
    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
      if (failure == null) {
        OutboxRows.current();
      }
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
      OutboxRows rows = transaction.isNewTransaction() ? OutboxRows.current() : null;
      if (rows != null) {
        OutboxCall.recordAll();
        TransactionSynchronizationManager.getSynchronizations().forEach(Listener::recordDeferred);
        rows.beforeCommit(false);
      }
    }

    /** Until the commit, a transaction-aware cache's eviction exists only as this callback. */
    private static void recordDeferred(TransactionSynchronization callback) {
      if (callback.getClass().getEnclosingClass() == TransactionAwareCacheDecorator.class
          && Fields.of(callback).stream().noneMatch(field -> field.getName().equals("val$value"))
          && Fields.read(callback, "this$0") instanceof Cache cache) {
        OutboxCall.record(cache, Fields.read(callback, "val$key"));
      }
    }
  }
}
