/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tells a failure of the source from one that may belong to its caller. It goes by type and SQL
 * code only, never by message or duration, because callers may get an overload's exception in place
 * of their own outcome. Types are named, because core depends on none of their libraries.
 */
public final class Failures {
  private static final int MAX_CAUSES = 20;
  private static final String SQL = "java.sql.SQLException";
  private static final String FAILED_ROLLBACK =
      "org.springframework.transaction.TransactionSystemException";

  private static final List<String> OVERLOADS =
      List.of(
          "feign.FeignException$GatewayTimeout",
          "feign.FeignException$ServiceUnavailable",
          "io.netty.handler.timeout.TimeoutException",
          "java.net.ConnectException",
          "java.net.SocketTimeoutException",
          "java.net.http.HttpTimeoutException",
          "java.sql.SQLTimeoutException",
          "java.util.concurrent.TimeoutException",
          "org.springframework.dao.QueryTimeoutException",
          "org.springframework.jdbc.CannotGetJdbcConnectionException",
          "org.springframework.transaction.TransactionTimedOutException",
          "org.springframework.web.client.HttpServerErrorException$GatewayTimeout",
          "org.springframework.web.client.HttpServerErrorException$ServiceUnavailable",
          "org.springframework.web.reactive.function.client.WebClientResponseException$GatewayTimeout",
          "org.springframework.web.reactive.function.client.WebClientResponseException$ServiceUnavailable");

  /** SQL states with vendor codes, since a code alone means something else to another vendor. */
  private static final List<String> SQL_TIMEOUTS =
      List.of(
          "57014/0", // PostgreSQL's statement_timeout
          "HY000/3024", // MySQL's max_execution_time
          "70100/1969"); // MariaDB's max_statement_time

  private Failures() {}

  /**
   * Whether a load has timed out or found its source unavailable.
   *
   * @param added the application's own types for that
   */
  public static boolean isOverload(Throwable failure, List<Class<? extends Throwable>> added) {
    return causes(failure).stream()
            .anyMatch(
                cause ->
                    typeOf(cause, OVERLOADS::contains) != null
                        || SQL_TIMEOUTS.contains(
                            get(cause, SQL, "getSQLState") + "/" + get(cause, SQL, "getErrorCode"))
                        || gotNoConnection(cause)
                        || hasLostItsConnection(cause)
                        || added.stream().anyMatch(type -> type.isInstance(cause)))
        && !isRefusal(failure);
  }

  /**
   * A pool may close a connection after a timeout. JPA's rollback then fails, and Spring drops the
   * timeout, so only the closed connection is left to go by. HikariCP gives that no SQL state.
   */
  private static boolean hasLostItsConnection(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause != null
        && typeOf(failure, "org.hibernate.TransactionException"::equals) != null
        && typeOf(cause, SQL::equals) != null
        && isAboutTheConnection(cause);
  }

  /**
   * A pool's timeout has this type, with the cause and state of its last failure to connect, if
   * any. MariaDB's driver also uses it for a statement's error, such as a procedure's SIGNAL.
   */
  private static boolean gotNoConnection(Throwable failure) {
    return typeOf(failure, "java.sql.SQLTransientConnectionException"::equals) != null
        && (failure.getCause() != null || isAboutTheConnection(failure));
  }

  private static boolean isAboutTheConnection(Throwable sqlFailure) {
    return !(get(sqlFailure, SQL, "getSQLState") instanceof String state) || state.startsWith("08");
  }

  /** Whether a failure says something about who asked, so that no other caller may get it. */
  static boolean isRefusal(Throwable failure) {
    return causes(failure).stream().anyMatch(cause -> typeOf(cause, Failures::isSecurity) != null);
  }

  private static boolean isSecurity(String type) {
    return type.equals("java.lang.SecurityException")
        || type.equals("java.security.GeneralSecurityException")
        || type.startsWith("org.springframework.security.");
  }

  /** Returns a failure and its causes, including the exception that a failed rollback replaced. */
  private static List<Throwable> causes(Throwable failure) {
    List<Throwable> all = new ArrayList<>(List.of(failure));
    for (int i = 0; i < all.size() && all.size() < MAX_CAUSES; i++) {
      Throwable cause = all.get(i).getCause();
      if (cause != null) {
        all.add(cause);
      }
      if (get(all.get(i), FAILED_ROLLBACK, "getApplicationException") instanceof Throwable hidden) {
        all.add(hidden);
      }
    }
    return all;
  }

  private static @Nullable Class<?> typeOf(Throwable failure, Predicate<String> name) {
    Class<?> type = failure.getClass();
    while (type != null && !name.test(type.getName())) {
      type = type.getSuperclass();
    }
    return type;
  }

  /** Calls a getter of the named type. Returns null if the failure has another type. */
  private static @Nullable Object get(Throwable failure, String typeName, String getter) {
    Class<?> type = typeOf(failure, typeName::equals);
    try {
      return type == null ? null : type.getMethod(getter).invoke(failure);
    } catch (ReflectiveOperationException | LinkageError e) {
      // A native image may lack the method. The failure then counts as its caller's own.
      return null;
    }
  }
}
