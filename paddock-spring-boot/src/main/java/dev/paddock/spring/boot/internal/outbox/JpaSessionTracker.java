/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.outbox;

import dev.paddock.spring.boot.internal.SpringInternals;
import java.lang.reflect.Method;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Records when each JPA session was opened. A session can return entities that it read at any time
 * since then, and with open-in-view it outlives its transactions.
 */
final class JpaSessionTracker {
  private static final Map<Object, Long> OPENED_AT_NANOS =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** The getters that unwrap a thread-bound resource to its JPA session. Empty without JPA. */
  private static final List<Method> SESSION_GETTERS = findSessionGetters();

  private JpaSessionTracker() {}

  /** Records when sessions are opened, if the bean is Spring's FactoryBean for JPA. */
  static void trackSessions(Object bean) {
    SpringInternals.addEntityManagerListener(
        bean, session -> OPENED_AT_NANOS.put(session, System.nanoTime()));
  }

  /** Returns when the oldest session that is bound to this thread was opened, if that is known. */
  @SuppressWarnings("ReferenceEquality") // Identity shows whether the resource was unwrapped.
  static @Nullable Long earliestOpenNanos() {
    Long earliest = null;
    for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
      Object session = resource;
      for (Method step : SESSION_GETTERS) {
        if (step.getDeclaringClass().isInstance(session)) {
          session = ReflectionUtils.invokeMethod(step, session);
        }
      }
      Long opened = session == resource ? null : OPENED_AT_NANOS.get(session);
      if (opened != null) {
        earliest = TransactionStart.earlierNanos(earliest, opened);
      }
    }
    return earliest;
  }

  private static List<Method> findSessionGetters() {
    try {
      return List.of(
          findSpringJpaMethod("EntityManagerHolder", "getEntityManager"),
          findSpringJpaMethod("EntityManagerProxy", "getTargetEntityManager"));
    } catch (ReflectiveOperationException | LinkageError noJpa) {
      return List.of();
    }
  }

  private static Method findSpringJpaMethod(String type, String name)
      throws ReflectiveOperationException {
    return ClassUtils.forName(
            "org.springframework.orm.jpa." + type, JpaSessionTracker.class.getClassLoader())
        .getMethod(name);
  }
}
