/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.spring.boot.internal.SpringInternals;
import java.util.ArrayList;
import java.util.List;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.support.NoOpCache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Connects the outbox to transaction managers and transactional proxies, in any advice order.
 *
 * <p>It is marked as AOP infrastructure. Otherwise, creating it would also create the application's
 * advisors and their dependencies, before all post-processors exist.
 */
public final class OutboxHooks implements BeanPostProcessor, AopInfrastructureBean {
  public OutboxHooks() {
    DeferredWrite.requireReadableSpringCallbacks();
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    // Search nested proxies too: a repository's transaction advice is behind its caching proxy.
    boolean cached = false;
    for (Object each = bean;
        each instanceof Advised proxy;
        each = AopProxyUtils.getSingletonTarget(proxy)) {
      Advisor[] advisors = proxy.getAdvisors();
      for (int i = 0; i < advisors.length; i++) {
        cached |= advisors[i].getAdvice() instanceof CacheInterceptor;
        if (advisors[i].getAdvice() instanceof TransactionInterceptor && !proxy.isFrozen()) {
          if (cached) {
            proxy.addAdvice(i + 1, (MethodInterceptor) OutboxCall::captureResult);
          }
          proxy.addAdvice(i, (MethodInterceptor) OutboxHooks::awaitDeliveries);
          break;
        }
      }
    }
    addTransactionListener(bean);
    JpaSessionTracker.trackSessions(bean);
    return bean;
  }

  /**
   * Waits for pending deliveries. This advice runs outside the transaction interceptor, so that no
   * database connection is held meanwhile.
   */
  private static @Nullable Object awaitDeliveries(MethodInvocation invocation) throws Throwable {
    OutboxRows.awaitDeliveriesIfNoConnectionHeld();
    try {
      return invocation.proceed();
    } finally {
      OutboxRows.awaitDeliveriesIfNoConnectionHeld();
    }
  }

  static void addTransactionListener(Object bean) {
    if (SpringInternals.unwrapProxy(bean) instanceof ConfigurableTransactionManager manager
        && manager instanceof PlatformTransactionManager
        && !manager.getTransactionExecutionListeners().contains(TransactionListener.INSTANCE)) {
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      listeners.add(TransactionListener.INSTANCE);
      manager.setTransactionExecutionListeners(listeners);
    }
  }

  private enum TransactionListener implements TransactionExecutionListener {
    INSTANCE;

    /** Registers {@link OutboxRows} early, so that it is the first callback after the commit. */
    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
      if (failure != null || !transaction.isNewTransaction()) {
        return;
      }
      OutboxRows rows = OutboxRows.active();
      if (rows != null) {
        rows.transactionStart.onBegin();
        rows.deferInserts();
      }
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
      OutboxRows rows = transaction.isNewTransaction() ? OutboxRows.currentIfWritable() : null;
      if (rows != null) {
        OutboxCall.recordRunningCalls(rows);
        for (DeferredWrite write : DeferredWrite.allInCurrentTransaction()) {
          if (!write.isPut()) {
            OutboxCall.recordEviction(write.cache, write.key());
          }
        }
        rows.flushDeferredInserts();
      }
    }
  }

  /**
   * A write to a transaction-aware cache. Until the commit it exists only as a Spring callback. The
   * arguments are empty for a clear, the key for an eviction, and the key and value for a put.
   */
  private record DeferredWrite(Cache cache, List<@Nullable Object> arguments) {
    static List<DeferredWrite> allInCurrentTransaction() {
      List<DeferredWrite> writes = new ArrayList<>();
      for (TransactionSynchronization callback :
          TransactionSynchronizationManager.getSynchronizations()) {
        if (callback.getClass().getNestHost() != TransactionAwareCacheDecorator.class) {
          continue;
        }
        Cache cache = null;
        List<@Nullable Object> arguments = new ArrayList<>();
        for (SpringInternals.FieldReference field : SpringInternals.fieldReferences(callback)) {
          Object value = field.get();
          if (field.type() == Object.class) {
            arguments.add(value);
          } else if (value instanceof Cache captured) {
            cache = captured;
          }
        }
        if (cache != null) {
          writes.add(new DeferredWrite(cache, arguments));
        }
      }
      return writes;
    }

    static void requireReadableSpringCallbacks() {
      if (TransactionSynchronizationManager.isSynchronizationActive()) {
        // Skip the check in a transaction, because the probe would leave its callbacks there.
        return;
      }
      TransactionSynchronizationManager.initSynchronization();
      try {
        Cache probe = new TransactionAwareCacheDecorator(new NoOpCache("probe"));
        probe.clear();
        probe.evict("key");
        probe.put("same", "same");
        if (!allInCurrentTransaction().stream()
            .map(DeferredWrite::arguments)
            .toList()
            .equals(List.of(List.of(), List.of("key"), List.of("same", "same")))) {
          throw new IllegalStateException(
              "The outbox cannot read the evictions that this version of Spring's TransactionAwareCacheDecorator defers. Upgrade Paddock, or set paddock.outbox.enabled=false.");
        }
      } finally {
        TransactionSynchronizationManager.clearSynchronization();
      }
    }

    boolean isPut() {
      return arguments.size() > 1;
    }

    @Nullable Object key() {
      return arguments.isEmpty() ? null : arguments.get(0);
    }
  }
}
