/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import dev.paddock.Paddock;
import dev.paddock.cli.process.Instructions;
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
 * A process of the outbox soak: updates and reads items, with default settings, until it is killed.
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
  private volatile Told.Write order;

  OutboxWriter(Told.Write order, PrintStream output) {
    this.order = order;
    this.output = output;
    Connections.beQuiet();
    pool = pool(order.databaseUrl());
    Paddock paddock = Paddock.connect(order.redisUri());
    items = new OutboxItems(paddock);
    outbox = Outbox.newBuilder("soak", pool, paddock).build();
  }

  static JdbcConnectionPool pool(String url) {
    PGConnectionPoolDataSource source = new PGConnectionPoolDataSource();
    source.setUrl(url);
    return JdbcConnectionPool.create(source);
  }

  void run(Instructions<Told> input) throws InterruptedException {
    SplittableRandom seeds = new SplittableRandom(order.seed());
    for (int i = 0; i < THREADS; i++) {
      SplittableRandom random = seeds.split();
      Thread thread = new Thread(() -> work(random), "writer-" + i);
      thread.setDaemon(true);
      thread.start();
    }
    output.println(READY);
    while (input.next() instanceof Told.Write next) {
      order = next;
    }
  }

  private void work(SplittableRandom random) {
    try {
      while (write(order.firstKey() + random.nextInt(OutboxItems.PER_ROUND))) {
        Field.pause(PAUSE_MILLIS);
      }
      output.println(STALLED);
    } catch (SQLException | RuntimeException e) {
      System.err.println("A writer failed: " + e);
      Runtime.getRuntime().halt(1);
    }
  }

  /**
   * Updates one item. Returns false if told to stop between the commit and the invalidations, where
   * the coordinator kills this process.
   */
  private boolean write(int key) throws SQLException {
    items.guarded.get(key, this::load);
    items.control.get(key, this::load);
    OutboxTransaction tx;
    try (Connection connection = pool.getConnection()) {
      connection.setAutoCommit(false);
      tx = outbox.on(connection);
      OutboxItems.update(connection, key);
      tx.invalidate(items.guarded, key);
      connection.commit();
    }
    if (order.stall()) {
      return false;
    }
    // The control's cache replays a failed invalidation itself, as it does in any application.
    CompletableFuture<?> control = items.control.invalidateAsync(key).handle((done, error) -> true);
    tx.afterCommit();
    control.join();
    items.guarded.get(key, this::load);
    items.control.get(key, this::load);
    return true;
  }

  private String load(int key) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      return String.valueOf(OutboxItems.versions(connection, key, 1).get(key));
    }
  }
}
