/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.Paddock;
import dev.paddock.cli.process.InstructionReader;
import dev.paddock.jdbc.Outbox;
import dev.paddock.jdbc.OutboxTransaction;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcConnectionPool;
import org.postgresql.ds.PGConnectionPoolDataSource;

/**
 * A child process of {@link OutboxSoak} that updates and reads items until it is killed. It uses
 * Paddock's default client and outbox settings.
 */
final class OutboxWriter {
  static final String READY = "ready";
  static final String STALLED = "stalled";
  static final int THREADS = 4;
  private static final long PAUSE_MILLIS = 10;

  private final PrintStream output;
  private final DataSource pool;
  private final Outbox outbox;
  private final OutboxItems items;
  private volatile Instruction.ConfigureWriter instruction;

  OutboxWriter(Instruction.ConfigureWriter instruction, PrintStream output) {
    this.instruction = instruction;
    this.output = output;
    Connections.silenceLettuce();
    pool = newConnectionPool(instruction.databaseUrl());
    Paddock paddock = Paddock.connect(instruction.redisUri());
    items = new OutboxItems(paddock);
    outbox = Outbox.newBuilder("soak", pool, paddock).build();
  }

  static JdbcConnectionPool newConnectionPool(String url) {
    PGConnectionPoolDataSource source = new PGConnectionPoolDataSource();
    source.setUrl(url);
    return JdbcConnectionPool.create(source);
  }

  void run(InstructionReader<Instruction> input) throws InterruptedException {
    SplittableRandom seeds = new SplittableRandom(instruction.seed());
    for (int i = 0; i < THREADS; i++) {
      SplittableRandom random = seeds.split();
      Thread thread = new Thread(() -> writeUntilStalled(random), "writer-" + i);
      thread.setDaemon(true);
      thread.start();
    }
    output.println(READY);
    while (input.next() instanceof Instruction.ConfigureWriter next) {
      instruction = next;
    }
  }

  private void writeUntilStalled(SplittableRandom random) {
    try {
      while (write(instruction.firstKey() + random.nextInt(OutboxItems.KEYS_PER_ROUND))) {
        Deployment.pause(PAUSE_MILLIS);
      }
      output.println(STALLED);
    } catch (SQLException | RuntimeException e) {
      System.err.println("A writer failed: " + e);
      Runtime.getRuntime().halt(1);
    }
  }

  /**
   * Updates one item and invalidates it in both caches. If instructed to stall, returns false right
   * after the commit, so that the coordinator can kill this process before it invalidates.
   */
  private boolean write(int key) throws SQLException {
    items.outboxCache.get(key, this::load);
    items.controlCache.get(key, this::load);
    OutboxTransaction tx;
    try (Connection connection = pool.getConnection()) {
      connection.setAutoCommit(false);
      tx = outbox.on(connection);
      OutboxItems.update(connection, key);
      tx.invalidate(items.outboxCache, key);
      connection.commit();
    }
    if (instruction.stall()) {
      return false;
    }
    // Ignore a failure: the cache retries the invalidation itself, as it would in an application.
    CompletableFuture<?> control =
        items.controlCache.invalidateAsync(key).handle((done, error) -> true);
    tx.afterCommit();
    control.join();
    items.outboxCache.get(key, this::load);
    items.controlCache.get(key, this::load);
    return true;
  }

  private String load(int key) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      return String.valueOf(OutboxItems.versions(connection, key, 1).get(key));
    }
  }
}
