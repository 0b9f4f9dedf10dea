/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.sharing;

import java.util.ArrayList;
import java.util.List;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Finds the Hibernate sessions that open-in-view or a transaction has bound to this thread. */
final class HibernateSessions {
  private HibernateSessions() {}

  static List<SessionImplementor> withEntities() {
    List<SessionImplementor> found = new ArrayList<>();
    for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
      SessionImplementor session = sessionOf(resource);
      if (session != null
          && session.getPersistenceContextInternal().getNumberOfManagedEntities() > 0) {
        found.add(session);
      }
    }
    return found;
  }

  /** Returns whether this data source has a session that has not taken its connection yet. */
  static boolean isUnconnected(Object dataSource) {
    return TransactionSynchronizationManager.getResourceMap().entrySet().stream()
        .filter(bound ->
            bound.getKey() instanceof EntityManagerFactoryInfo factory
                && dataSource.equals(factory.getDataSource()))
        .map(bound -> sessionOf(bound.getValue()))
        .anyMatch(session ->
            session != null
                && !session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected());
  }

  private static @Nullable SessionImplementor sessionOf(Object resource) {
    try {
      return resource instanceof EntityManagerHolder holder
              && holder.getEntityManager().getDelegate() instanceof SessionImplementor session
          ? session
          : null;
    } catch (IllegalStateException closedOrStateless) {
      return null;
    }
  }
}
