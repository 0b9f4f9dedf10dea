/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.context;

import dev.paddock.spring.boot.internal.SpringFeatures;
import jakarta.persistence.EntityManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.EntityManagerProxy;
import org.springframework.transaction.support.ResourceHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Finds the JDBC connections and JPA sessions that a transaction or open-in-view has bound to this
 * thread.
 *
 * <p>Spring JDBC, JPA and Hibernate are optional. Without them, nothing is found, and the nested
 * classes that use them are never loaded.
 */
public final class DatabaseResources {
  private DatabaseResources() {}

  /** Returns this thread's connections, including those that are only taken at their first use. */
  public static List<BoundConnection> connections() {
    Map<Object, Object> resources = TransactionSynchronizationManager.getResourceMap();
    if (!SpringFeatures.HAS_SPRING_JDBC || resources.isEmpty()) {
      return List.of();
    }
    List<BoundConnection> found = new ArrayList<>(1);
    resources.forEach((dataSource, resource) -> {
      if (resource instanceof ConnectionHolder holder) {
        found.add(new BoundConnection(dataSource, holder));
      }
    });
    return List.copyOf(found);
  }

  /** Returns this thread's JPA sessions, as their provider created them. */
  public static List<Object> sessions() {
    Map<Object, Object> resources = TransactionSynchronizationManager.getResourceMap();
    if (!SpringFeatures.HAS_SPRING_JPA || resources.isEmpty()) {
      return List.of();
    }
    List<Object> found = new ArrayList<>(1);
    for (Object resource : resources.values()) {
      Object session = Jpa.sessionOf(resource);
      if (session != null) {
        found.add(session);
      }
    }
    return List.copyOf(found);
  }

  /** Returns those of the {@link #sessions} that are Hibernate's and still open. */
  public static List<SessionImplementor> hibernateSessions() {
    return SpringFeatures.HAS_HIBERNATE ? Hibernate.unwrapAll(sessions()) : List.of();
  }

  /** Returns whether this thread is in a transaction, or may hold a connection outside one. */
  public static boolean mayHoldConnection() {
    return TransactionSynchronizationManager.isActualTransactionActive()
        || !connections().isEmpty()
        || (SpringFeatures.HAS_HIBERNATE && Hibernate.anyIsConnected(sessions()));
  }

  /** Returns whether this thread has another kind of resource, such as a MyBatis session. */
  public static boolean hasMoreThanConnections() {
    return TransactionSynchronizationManager.getResourceMap().values().stream()
            .filter(ResourceHolder.class::isInstance)
            .count()
        > connections().size();
  }

  /** A data source's connection. */
  public record BoundConnection(Object dataSource, ConnectionHolder holder) {
    /** Returns the connection. Using one that is not {@linkplain #isTaken taken} takes it. */
    public Connection get() {
      return holder.getConnection();
    }

    /** Returns false if the connection is only taken at its first use, which is still to come. */
    public boolean isTaken() {
      if (SpringFeatures.HAS_HIBERNATE
          && !(holder.getConnectionHandle() instanceof SimpleConnectionHandle)
          && Hibernate.hasUnconnectedSession(dataSource)) {
        return false;
      }
      // Spring's LazyConnectionDataSourceProxy has no other way to tell.
      return !String.valueOf(get()).contains("Lazy Connection proxy");
    }

    /** Returns the isolation level, or null if asking for it fails. Asking may cost a query. */
    public @Nullable Integer isolation() {
      try {
        return get().getTransactionIsolation();
      } catch (SQLException | RuntimeException unknown) {
        return null;
      }
    }
  }

  private static final class Jpa {
    private Jpa() {}

    static @Nullable Object sessionOf(Object resource) {
      if (!(resource instanceof EntityManagerHolder holder)) {
        return null;
      }
      try {
        EntityManager session = holder.getEntityManager();
        return session instanceof EntityManagerProxy proxy
            ? proxy.getTargetEntityManager()
            : session;
      } catch (IllegalStateException stateless) {
        return null;
      }
    }
  }

  private static final class Hibernate {
    private Hibernate() {}

    static List<SessionImplementor> unwrapAll(List<Object> sessions) {
      List<SessionImplementor> found = new ArrayList<>(sessions.size());
      for (Object each : sessions) {
        SessionImplementor session = unwrap(each);
        if (session != null) {
          found.add(session);
        }
      }
      return found;
    }

    static boolean anyIsConnected(List<Object> sessions) {
      return !sessions.isEmpty() && unwrapAll(sessions).stream().anyMatch(Hibernate::isConnected);
    }

    static boolean hasUnconnectedSession(Object dataSource) {
      return TransactionSynchronizationManager.getResourceMap().entrySet().stream()
          .filter(bound ->
              bound.getKey() instanceof EntityManagerFactoryInfo factory
                  && dataSource.equals(factory.getDataSource()))
          .map(bound -> unwrap(Jpa.sessionOf(bound.getValue())))
          .anyMatch(session -> session != null && !isConnected(session));
    }

    private static boolean isConnected(SessionImplementor session) {
      return session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected();
    }

    private static @Nullable SessionImplementor unwrap(@Nullable Object session) {
      try {
        return session instanceof EntityManager manager
                && manager.getDelegate() instanceof SessionImplementor own
            ? own
            : null;
      } catch (IllegalStateException closed) {
        return null;
      }
    }
  }
}
