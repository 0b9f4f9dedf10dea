/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.internal.Beans;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Records the locks whose context has begun to close. The record is static, because the ShedLock
 * adapter knows only its lock. This listener runs first, because another one may run a job.
 */
@Lazy(false)
@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
@Order(Ordered.HIGHEST_PRECEDENCE)
public final class ClosingLocks implements ApplicationListener<ContextClosedEvent> {
  private static final Set<LeaseLock> LOCKS =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  ClosingLocks() {}

  static boolean contains(LeaseLock lock) {
    return LOCKS.contains(lock);
  }

  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    // Use the event's context, because a child context's events arrive here too.
    if (event.getApplicationContext() instanceof ConfigurableApplicationContext context) {
      LOCKS.addAll(Beans.existingSingletons(context.getBeanFactory(), LeaseLock.class));
    }
  }
}
