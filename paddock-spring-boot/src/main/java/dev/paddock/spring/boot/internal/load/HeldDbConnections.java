/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import java.lang.reflect.Method;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Detects whether the current thread is in a transaction or holds a database connection. */
final class HeldDbConnections {
  /** The chain of getters that finds out whether an open-in-view session has a connection. */
  private static final List<Method> IS_CONNECTED_GETTERS = findIsConnectedGetters();

  private static final String CONNECTION_HOLDER_CLASS =
      "org.springframework.jdbc.datasource.ConnectionHolder";

  private HeldDbConnections() {}

  static boolean anyOnThisThread() {
    if (TransactionSynchronizationManager.isActualTransactionActive()) {
      return true;
    }
    for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
      if (resource.getClass().getName().equals(CONNECTION_HOLDER_CLASS)
          || isConnectedSession(resource)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isConnectedSession(Object resource) {
    @Nullable Object found = resource;
    try {
      for (Method step : IS_CONNECTED_GETTERS) {
        // Skip a getter that does not apply: the session may have no proxy, or the resource may not
        // be a JPA session.
        found = step.getDeclaringClass().isInstance(found) ? step.invoke(found) : found;
      }
    } catch (ReflectiveOperationException closed) {
      return false;
    }
    return Boolean.TRUE.equals(found);
  }

  /** Uses reflection, because the getters' signatures differ between Hibernate versions. */
  private static List<Method> findIsConnectedGetters() {
    try {
      return List.of(
          findMethod("org.springframework.orm.jpa.EntityManagerHolder", "getEntityManager"),
          findMethod("org.springframework.orm.jpa.EntityManagerProxy", "getTargetEntityManager"),
          findMethod(
              "org.hibernate.engine.spi.SharedSessionContractImplementor", "getJdbcCoordinator"),
          findMethod("org.hibernate.engine.jdbc.spi.JdbcCoordinator", "getLogicalConnection"),
          findMethod("org.hibernate.resource.jdbc.LogicalConnection", "isPhysicallyConnected"));
    } catch (ReflectiveOperationException | LinkageError noHibernate) {
      return List.of();
    }
  }

  private static Method findMethod(String type, String name) throws ReflectiveOperationException {
    return ClassUtils.forName(type, HeldDbConnections.class.getClassLoader()).getMethod(name);
  }
}
