/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import javax.sql.DataSource;

/** A pool of one connection, which must be returned with its settings unchanged. */
final class OneConnectionPool {
  boolean down;
  Exception failure = new SQLException("no connection to jdbc:test://db?password=secret");
  private final Connection connection;
  private boolean lent;

  OneConnectionPool(Connection connection) {
    this.connection = connection;
  }

  DataSource dataSource() {
    return replacing(DataSource.class, null, "getConnection", this::borrow);
  }

  private Connection borrow() throws Exception {
    if (down || lent) {
      throw failure;
    }
    lent = true;
    List<Object> before = settings();
    return replacing(
        Connection.class,
        connection,
        "close",
        () -> {
          assertThat(settings()).isEqualTo(before);
          lent = false;
          return null;
        });
  }

  private List<Object> settings() throws SQLException {
    return List.of(
        connection.getAutoCommit(),
        connection.getTransactionIsolation(),
        connection.getNetworkTimeout());
  }

  /** Returns the connection with an observer that runs before each of its methods. */
  static Connection observed(Connection target, Callable<?> observer) {
    return (Connection)
        Proxy.newProxyInstance(
            OneConnectionPool.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, arguments) -> {
              observer.call();
              try {
                return method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /** Returns the target with one method replaced. */
  static <T, R> T replacing(Class<T> type, T target, String name, Callable<R> replacement) {
    return type.cast(
        Proxy.newProxyInstance(
            OneConnectionPool.class.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              try {
                return method.getName().equals(name)
                    ? replacement.call()
                    : method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }
}
