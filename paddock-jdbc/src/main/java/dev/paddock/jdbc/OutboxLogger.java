/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.spi.Environment;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Logs each kind of warning at most once a minute. */
final class OutboxLogger {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String outboxName;
  private final Environment env;
  private final Map<String, Long> lastLoggedNanosByMessage = new ConcurrentHashMap<>();

  OutboxLogger(String outboxName, Environment env) {
    this.outboxName = outboxName;
    this.env = env;
  }

  /** Logs a warning. The message must be a constant, because it identifies the kind of warning. */
  void warn(String message, String detail) {
    long now = env.nanoTime();
    Long last = lastLoggedNanosByMessage.putIfAbsent(message, now);
    if (last == null
        || (now - last >= LOG_INTERVAL_NANOS
            && lastLoggedNanosByMessage.replace(message, last, now))) {
      LOGGER.log(
          System.Logger.Level.WARNING, "Outbox " + outboxName + " " + message + ": " + detail);
    }
  }

  /**
   * Names a failure to connect, without quoting it. Drivers, pools and servers all quote parts of a
   * mistyped URL, and any part may be the password.
   */
  static String describeFailedConnect(Exception failure) {
    // A pool that times out gives the database's error as the cause.
    Exception error = failure.getCause() instanceof SQLException cause ? cause : failure;
    String state = error instanceof SQLException sql ? sql.getSQLState() : null;
    Throwable cause = error.getCause();
    return (state == null ? describePoolTimeout(error) : describeRefusal(state))
        + error.getClass().getName()
        + (state == null ? "" : " (SQLState " + state + ")")
        + (cause == null ? "" : ", caused by " + cause.getClass().getName());
  }

  /** HikariCP's timeout has no SQLState if none of its attempts to connect has failed. */
  private static String describePoolTimeout(Exception error) {
    return error instanceof SQLTransientConnectionException
        ? "all connections are in use, or the database does not answer: "
        : "";
  }

  private static String describeRefusal(String state) {
    if (state.startsWith("28")) {
      return "the login was refused, so check the user, the password and the allowed hosts: ";
    }
    // MySQL reports both an unknown database and a missing permission as 42000.
    return state.startsWith("3D") || state.startsWith("42")
        ? "the database is unknown, or the user lacks a permission: "
        : "";
  }

  static String describe(Throwable error) {
    Throwable cause = FutureErrors.unwrap(error);
    // Remove JDBC URLs from the message, because they may contain a password.
    return String.valueOf(cause).replaceAll("jdbc:\\S+", "<url>");
  }
}
