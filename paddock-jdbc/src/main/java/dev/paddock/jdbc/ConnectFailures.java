/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;

/**
 * Names a failure to connect, without quoting it. Drivers, pools and servers all quote parts of a
 * mistyped URL, and any part may be the password.
 */
final class ConnectFailures {
  private ConnectFailures() {}

  /** Returns a replacement that has neither the failure's text nor its causes. */
  static SQLException mask(String messagePrefix, Exception failure) {
    // A pool that times out gives the database's error as the cause.
    Exception error = failure.getCause() instanceof SQLException cause ? cause : failure;
    String state = error instanceof SQLException sql ? sql.getSQLState() : null;
    Throwable cause = error.getCause();
    SQLException masked =
        new SQLException(
            messagePrefix
                + (state == null ? describeWithoutState(error) : describeRefusal(state))
                + error.getClass().getName()
                + (state == null ? "" : " (SQLState " + state + ")")
                + (cause == null ? "" : ", caused by " + cause.getClass().getName()),
            state);
    // The frames hold no text, and show which step of connecting has failed.
    masked.setStackTrace(failure.getStackTrace());
    return masked;
  }

  private static String describeWithoutState(Exception error) {
    if (error instanceof RuntimeException) {
      return "the pool or the driver refused its settings, so check the URL: ";
    }
    // HikariCP's timeout has no SQLState if none of its attempts to connect has failed.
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
}
