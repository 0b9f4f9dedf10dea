/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import dev.paddock.spring.boot.internal.context.DatabaseResources;
import dev.paddock.spring.boot.internal.context.DatabaseResources.BoundConnection;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds out whether a MySQL or MariaDB transaction may already have a snapshot. Under {@code
 * REPEATABLE READ}, these databases let a transaction overwrite rows that have changed since then.
 *
 * <p>The server's replies carry an "in transaction" flag, which is set once the transaction has
 * used a table. This class reads the driver's copy of it, because a firewall or a proxy may object
 * to a statement that would ask the server. A connection of any other driver is not checked.
 *
 * <p>Reflection keeps both drivers, which are under the GPL and the LGPL, out of the published POM.
 * The getters are the drivers' internals, so {@code LeasedSnapshotIT} runs both.
 *
 * <p>A wrapper that cannot be unwrapped is not checked either. Connector/J loses the flag directly
 * after {@code isValid()} or a failed first read, and MariaDB's driver gets it only at the end of a
 * streamed result.
 */
final class MySqlSnapshot {
  /** The flag's bit in the status of the MySQL protocol. */
  private static final int IN_TRANSACTION = 1;

  private static final List<Driver> DRIVERS =
      Stream.of(
              Driver.find(
                  "com.mysql.cj.jdbc.JdbcConnection",
                  List.of("getSession", "getServerSession", "inTransactionOnServer"),
                  Boolean.TRUE::equals),
              Driver.find(
                  "org.mariadb.jdbc.Connection",
                  List.of("getContext", "getServerStatus"),
                  status -> status instanceof Integer bits && (bits & IN_TRANSACTION) != 0))
          .flatMap(Optional::stream)
          .toList();

  private MySqlSnapshot() {}

  static boolean existsOnThisThread() {
    return !DRIVERS.isEmpty()
        && DatabaseResources.connections().stream().anyMatch(MySqlSnapshot::exists);
  }

  private static boolean exists(BoundConnection bound) {
    try {
      // Taking the connection now would hold it during the wait, and would choose a routed database
      // before the method can.
      return bound.isTaken() && hasUsedATable(bound.get()) && repeatsReads(bound.get());
    } catch (SQLException | RuntimeException unknown) {
      return false;
    }
  }

  private static boolean hasUsedATable(Connection connection) throws SQLException {
    for (Driver driver : DRIVERS) {
      if (connection.isWrapperFor(driver.connectionType)) {
        return driver.isInTransaction(connection);
      }
    }
    return false;
  }

  /** May send queries, so a transaction that takes its lock first must not get here. */
  private static boolean repeatsReads(Connection connection) throws SQLException {
    return !connection.getAutoCommit()
        && connection.getTransactionIsolation() == Connection.TRANSACTION_REPEATABLE_READ
        && !connection.isReadOnly();
  }

  /** The getters that lead from a driver's connection to its status, and the test of the flag. */
  private record Driver(
      Class<?> connectionType, List<Method> getters, Predicate<@Nullable Object> hasFlag) {

    static Optional<Driver> find(
        String connectionClass, List<String> getterNames, Predicate<@Nullable Object> hasFlag) {
      try {
        Class<?> connectionType =
            ClassUtils.forName(connectionClass, MySqlSnapshot.class.getClassLoader());
        List<Method> getters = new ArrayList<>();
        for (String name : getterNames) {
          Class<?> owner = getters.isEmpty() ? connectionType : getters.getLast().getReturnType();
          getters.add(owner.getMethod(name));
        }
        return Optional.of(new Driver(connectionType, getters, hasFlag));
      } catch (ReflectiveOperationException | LinkageError absentOrChanged) {
        return Optional.empty();
      }
    }

    boolean isInTransaction(Connection connection) throws SQLException {
      @Nullable Object found = connection.unwrap(connectionType);
      for (Method getter : getters) {
        found = ReflectionUtils.invokeMethod(getter, found);
      }
      return hasFlag.test(found);
    }
  }
}
