/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.Paddock;
import dev.paddock.cli.process.ChildProcesses;
import dev.paddock.cli.process.Json;
import dev.paddock.jdbc.Outbox;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import dev.paddock.testkit.internal.ChildJvm;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcConnectionPool;

/**
 * Compares a cache that is invalidated through the outbox with one that is invalidated directly.
 * Each round kills a writer between its commit and its invalidation. In later rounds, Redis also
 * loses writes.
 */
final class OutboxSoak {
  private static final Duration SENTINEL_DOWN_AFTER = Duration.ofSeconds(3);
  private static final int ROUNDS = RedisFault.values().length;
  private static final int UPDATES_PER_ROUND = OutboxReport.MIN_UPDATES / ROUNDS + 1;
  private static final int UPDATES_DURING_FAULT = 500;
  private static final long TIMEOUT_SECONDS = 120;

  private enum RedisFault {
    NONE("writer kill"),
    RESTART("writer kill, restart from snapshot"),
    FAILOVER("writer kill, lossy failover");

    final String label;

    RedisFault(String label) {
      this.label = label;
    }
  }

  private final long seed;
  private final PrintStream progress;
  private final Database database;
  private final Connection connection;
  private final SentinelGroup redis;
  private final List<ChildJvm> writers = new ArrayList<>();
  private final Semaphore readyWriters = new Semaphore(0);
  private final Semaphore stalledWriterThreads = new Semaphore(0);
  private volatile boolean writerFailed;
  private int firstKey;
  private int startedWriterCount;

  private OutboxSoak(
      long seed,
      PrintStream progress,
      Database database,
      Connection connection,
      SentinelGroup redis) {
    this.seed = seed;
    this.progress = progress;
    this.database = database;
    this.connection = connection;
    this.redis = redis;
  }

  static OutboxReport run(long seed, PrintStream progress)
      throws IOException, SQLException, InterruptedException {
    Connections.silenceLettuce();
    Partitions.enableLoopback();
    progress.println("Starting PostgreSQL, Redis with two replicas, and three Sentinels.");
    Path folder = Files.createTempDirectory("paddock-soak-");
    // Let other users enter the folder, because PostgreSQL may run as one of them.
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx--x--x"));
    try (Database database = Database.startPostgres(folder);
        Connection connection = database.connect();
        SentinelGroup redis = SentinelGroup.start(SENTINEL_DOWN_AFTER)) {
      return new OutboxSoak(seed, progress, database, connection, redis).runRounds();
    } finally {
      Soak.deleteRecursively(folder);
    }
  }

  private OutboxReport runRounds() throws IOException, SQLException, InterruptedException {
    OutboxItems.createTable(connection, (ROUNDS + 1) * OutboxItems.KEYS_PER_ROUND);
    JdbcConnectionPool pool = OutboxWriter.newConnectionPool(database.url());
    try {
      Outbox.createTable(pool);
      // Connect once now, so that the JVM's slow first connection does not count as recovery time.
      try (Paddock paddock = connect(redis.primary())) {
        OutboxItems.countStale(new OutboxItems(paddock).outboxCache, versions());
      }
      startWriter();
      List<OutboxReport.Round> rounds = new ArrayList<>();
      for (RedisFault fault : RedisFault.values()) {
        progress.println(
            "Round " + (rounds.size() + 1) + " of " + ROUNDS + ": " + fault.label + ".");
        startWriter();
        rounds.add(check(fault, inject(fault)));
      }
      return OutboxReport.of(seed, database.name(), rounds);
    } finally {
      writers.forEach(ChildJvm::killWithoutWaiting);
      pool.dispose();
    }
  }

  /** Injects the fault, waits until a primary is available again, and returns that primary. */
  private RedisServerProcess inject(RedisFault fault)
      throws IOException, SQLException, InterruptedException {
    redis.awaitSync();
    awaitUpdates(UPDATES_PER_ROUND - UPDATES_DURING_FAULT);
    RedisServerProcess primary = redis.primary();
    if (fault == RedisFault.RESTART) {
      AdminCommands.command(primary, "SAVE");
    } else if (fault == RedisFault.FAILOVER) {
      // Disconnect the replicas and give them a wrong password, so that they fall behind.
      setReplicaPassword(primary, "wrong");
      AdminCommands.command(primary, "CLIENT", "KILL", "TYPE", "replica");
    }
    awaitUpdates(countUpdates(versions()) + UPDATES_DURING_FAULT);
    killOldestWriter();
    if (fault == RedisFault.RESTART) {
      primary.restart();
    } else if (fault == RedisFault.FAILOVER) {
      primary.kill();
      setReplicaPassword(primary, "");
      return redis.awaitNewPrimary(primary);
    }
    return primary;
  }

  private void setReplicaPassword(RedisServerProcess primary, String password) {
    redis.servers().stream()
        .filter(server -> server.port() != primary.port())
        .forEach(
            replica -> AdminCommands.command(replica, "CONFIG", "SET", "masterauth", password));
  }

  /** Counts stale values through a new client, so that no local state can hide what Redis holds. */
  private OutboxReport.Round check(RedisFault fault, RedisServerProcess primary)
      throws IOException, SQLException {
    long recovered = System.nanoTime();
    Map<Integer, Integer> versions = versions();
    firstKey += OutboxItems.KEYS_PER_ROUND;
    configureWriter(writers.get(0), false);
    try (Paddock paddock = connect(primary)) {
      OutboxItems items = new OutboxItems(paddock);
      Long cleanAfter = null;
      while (cleanAfter == null && millisSince(recovered) < OutboxReport.RECOVERY_LIMIT_MILLIS) {
        int stale = OutboxItems.countStale(items.outboxCache, versions);
        long elapsed = millisSince(recovered);
        if (stale == 0 && elapsed <= OutboxReport.RECOVERY_LIMIT_MILLIS) {
          cleanAfter = elapsed;
        }
        Deployment.pause(200);
      }
      Deployment.pause(OutboxReport.RECOVERY_LIMIT_MILLIS - millisSince(recovered));
      return new OutboxReport.Round(
          fault.label,
          countUpdates(versions),
          OutboxItems.countStale(items.outboxCache, versions),
          OutboxItems.countStale(items.controlCache, versions),
          cleanAfter);
    }
  }

  private static Paddock connect(RedisServerProcess primary) {
    return Paddock.newBuilder().store(primary.uri()).commandTimeout(Duration.ofSeconds(10)).build();
  }

  private void awaitUpdates(long wanted) throws SQLException {
    long start = System.nanoTime();
    while (countUpdates(versions()) < wanted) {
      if (writerFailed || millisSince(start) > 1000 * TIMEOUT_SECONDS) {
        throw new SoakException("a writer has failed or is too slow");
      }
      Deployment.pause(100);
    }
  }

  private Map<Integer, Integer> versions() throws SQLException {
    return OutboxItems.versions(connection, firstKey, OutboxItems.KEYS_PER_ROUND);
  }

  private static long countUpdates(Map<Integer, Integer> versions) {
    return versions.values().stream().mapToLong(Integer::longValue).sum();
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  private void startWriter() throws IOException, InterruptedException {
    ChildJvm.Listener listener =
        new ChildJvm.Listener() {
          @Override
          public void onLine(String line) {
            if (line.equals(OutboxWriter.READY)) {
              readyWriters.release();
            } else if (line.equals(OutboxWriter.STALLED)) {
              stalledWriterThreads.release();
            }
          }

          @Override
          public void onReadFailure(String message) {
            onUnexpectedEof();
          }

          @Override
          public void onUnexpectedEof() {
            writerFailed = true;
            readyWriters.release();
          }
        };
    startedWriterCount++;
    ChildJvm writer =
        ChildProcesses.start(
            "writer " + startedWriterCount, SoakWorkerCommand.class, listener, progress);
    writers.add(writer);
    configureWriter(writer, false);
    if (!readyWriters.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS) || writerFailed) {
      throw new SoakException("a writer did not start");
    }
  }

  private void killOldestWriter() throws IOException, InterruptedException {
    configureWriter(writers.get(0), true);
    if (!stalledWriterThreads.tryAcquire(OutboxWriter.THREADS, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new SoakException("a writer did not reach its next commit");
    }
    writers.remove(0).kill();
  }

  private void configureWriter(ChildJvm writer, boolean stall) throws IOException {
    List<Long> pids = new ArrayList<>(database.pids());
    Stream.concat(redis.servers().stream(), redis.sentinels().stream())
        .filter(RedisServerProcess::isRunning)
        .forEach(server -> pids.add(server.pid()));
    writer.sendLine(
        Json.write(
            new Instruction.ConfigureWriter(
                seed + startedWriterCount, redis.uri(), database.url(), firstKey, stall, pids)));
  }
}
