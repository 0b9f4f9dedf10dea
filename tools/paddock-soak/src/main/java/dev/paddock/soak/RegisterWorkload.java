/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import dev.paddock.jdbc.FenceTable;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A workload that increments database counters (registers) under leases: read, pause, write. Some
 * pauses outlast the lease.
 *
 * <p>Each register has a fenced and an unfenced copy. The fenced copy checks the token on reads as
 * well as writes, so a new holder locks out earlier holders before it reads.
 */
final class RegisterWorkload {
  private static final int LONG_PAUSE_PERCENT = 10;
  private static final LeaseOptions OPTIONS =
      LeaseOptions.defaults().leaseTime(Parameters.LOCK_LEASE_TIME).waitTime(Duration.ofSeconds(1));

  private final Consumer<WorkerMessage> messages;
  private final Counters counts;
  private final String databaseUrl;
  private final AtomicBoolean stopping;

  RegisterWorkload(
      Consumer<WorkerMessage> messages,
      Counters counts,
      String databaseUrl,
      AtomicBoolean stopping) {
    this.messages = messages;
    this.counts = counts;
    this.databaseUrl = databaseUrl;
    this.stopping = stopping;
  }

  static void createTables(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(FenceTable.create().ddl());
      for (boolean fenced : new boolean[] {true, false}) {
        statement.execute(
            "CREATE TABLE " + table(fenced) + " (id INT PRIMARY KEY, reached BIGINT NOT NULL)");
        for (int id = 0; id < Parameters.REGISTER_COUNT; id++) {
          statement.execute("INSERT INTO " + table(fenced) + " VALUES (" + id + ", 0)");
        }
      }
    }
  }

  /** Recreates the tables, because fencing tokens from different deployments are not comparable. */
  static void reset(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("DROP TABLE IF EXISTS " + FenceTable.NAME);
      statement.execute("DROP TABLE IF EXISTS " + table(true));
      statement.execute("DROP TABLE IF EXISTS " + table(false));
    }
    createTables(connection);
  }

  static long read(Connection connection, boolean fenced, int register) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement("SELECT reached FROM " + table(fenced) + " WHERE id = ?")) {
      select.setInt(1, register);
      try (ResultSet row = select.executeQuery()) {
        if (!row.next()) {
          throw new SQLException("register " + register + " is gone");
        }
        return row.getLong(1);
      }
    }
  }

  private static String table(boolean fenced) {
    return fenced ? "fenced_register" : "unfenced_register";
  }

  void onEvent(LeaseEvent event) {
    counts.increment("leases." + event.getClass().getSimpleName());
  }

  List<Runnable> tasks(LeaseLock lock, SplittableRandom seeds) {
    List<Runnable> threads = new ArrayList<>();
    for (int register = 0; register < Parameters.REGISTER_COUNT; register++) {
      for (boolean fenced : new boolean[] {true, false}) {
        int which = register;
        SplittableRandom random = seeds.split();
        threads.add(() -> incrementUntilStopped(lock, fenced, which, random));
      }
    }
    return threads;
  }

  private void incrementUntilStopped(
      LeaseLock lock, boolean fenced, int register, SplittableRandom random) {
    String name = table(fenced) + "_" + register;
    while (!stopping.get()) {
      try (Connection connection = DriverManager.getConnection(databaseUrl)) {
        while (!stopping.get()) {
          try {
            increment(lock, name, connection, fenced, register, random);
          } catch (StoreException e) {
            counts.increment("leases.failed");
            CacheWorkload.pause(random.nextInt(50, 150));
          }
        }
      } catch (SQLException e) {
        counts.increment("database.failed");
        CacheWorkload.pause(random.nextInt(50, 150));
      }
    }
  }

  private void increment(
      LeaseLock lock,
      String name,
      Connection connection,
      boolean fenced,
      int register,
      SplittableRandom random)
      throws SQLException {
    Optional<Lease> acquired = lock.tryAcquire(name, OPTIONS);
    if (acquired.isEmpty()) {
      return;
    }
    try (Lease lease = acquired.get()) {
      connection.setAutoCommit(!fenced);
      if (fenced && !passFence(connection, name, lease)) {
        counts.increment("registers.rejectedAtRead");
        messages.accept(
            newUpdateMessage(true, register, lease, 0, WorkerMessage.WriteOutcome.REJECTED));
        return;
      }
      long value = read(connection, fenced, register) + 1;
      if (fenced) {
        connection.commit();
      }
      simulateWork(random);
      WorkerMessage.WriteOutcome outcome;
      try {
        outcome = write(connection, name, lease, fenced, register, value);
      } catch (SQLException e) {
        messages.accept(
            newUpdateMessage(fenced, register, lease, value, WorkerMessage.WriteOutcome.UNKNOWN));
        throw e;
      }
      messages.accept(newUpdateMessage(fenced, register, lease, value, outcome));
    }
  }

  private static WorkerMessage.RegisterUpdate newUpdateMessage(
      boolean fenced, int register, Lease lease, long value, WorkerMessage.WriteOutcome outcome) {
    return new WorkerMessage.RegisterUpdate(
        fenced, register, lease.fencingToken(), value, System.nanoTime(), outcome);
  }

  private static boolean passFence(Connection connection, String name, Lease lease)
      throws SQLException {
    boolean accepted = FenceTable.create().pass(connection, name, lease).accepted();
    if (!accepted) {
      connection.rollback();
    }
    return accepted;
  }

  private void simulateWork(SplittableRandom random) {
    if (random.nextInt(100) < LONG_PAUSE_PERCENT) {
      counts.increment("registers.longPauses");
      long lease = Parameters.LOCK_LEASE_TIME.toMillis();
      CacheWorkload.pause(random.nextLong(lease + lease / 10, lease + lease * 3 / 4));
    } else {
      CacheWorkload.pause(random.nextInt(2, 30));
    }
  }

  private static WorkerMessage.WriteOutcome write(
      Connection connection, String name, Lease lease, boolean fenced, int register, long value)
      throws SQLException {
    if (fenced && !passFence(connection, name, lease)) {
      return WorkerMessage.WriteOutcome.REJECTED;
    }
    try (PreparedStatement update =
        connection.prepareStatement("UPDATE " + table(fenced) + " SET reached = ? WHERE id = ?")) {
      update.setLong(1, value);
      update.setInt(2, register);
      update.executeUpdate();
    }
    if (fenced) {
      connection.commit();
    }
    return WorkerMessage.WriteOutcome.ACKNOWLEDGED;
  }
}
