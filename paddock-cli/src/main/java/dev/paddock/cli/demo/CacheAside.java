/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.cli.process.Json;
import dev.paddock.testkit.internal.WallClock;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.cluster.api.sync.RedisClusterCommands;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Hand-written cache-aside and locking recipes, as they are commonly written, including their bugs.
 */
abstract class CacheAside implements Reading {
  private static final long POLL_MILLIS = 40;

  private static final String MISS = "Miss";
  private static final String STORED = "Stored";
  private static final String LOCK_TAKEN = "LockTaken";
  private static final String LOCK_FREED = "LockFreed";
  private static final String RELEASE =
      "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL',"
          + " KEYS[1]) end return 0";

  final RedisClusterCommands<String, String> redis;
  final Source source;
  private final String prefix;

  CacheAside(RedisClusterCommands<String, String> redis, Source source, String prefix) {
    this.redis = redis;
    this.source = source;
    this.prefix = prefix;
  }

  final String valueKey(Cell cell) {
    return valueKey(prefix, cell);
  }

  final String lockKey(Cell cell) {
    return lockKey(prefix, cell);
  }

  static String valueKey(String prefix, Cell cell) {
    return prefix + cell.name() + ":" + Cell.KEY;
  }

  static String lockKey(String prefix, Cell cell) {
    return valueKey(prefix, cell) + ":lock";
  }

  final @Nullable Leaderboard cached(Cell cell) {
    String json = redis.get(valueKey(cell));
    return json == null ? null : Json.read(json, Leaderboard.class);
  }

  final void store(Cell cell, Leaderboard value) {
    redis.psetex(valueKey(cell), Cell.TIME_TO_LIVE_MILLIS, Json.write(value));
    source.mark(cell, STORED, null);
  }

  final boolean tryLock(Cell cell, String token) {
    boolean taken =
        "OK".equals(redis.set(lockKey(cell), token, SetArgs.Builder.nx().px(cell.leaseMillis())));
    if (taken) {
      source.mark(cell, LOCK_TAKEN, cell.leaseMillis() + " ms");
    }
    return taken;
  }

  final void unlock(Cell cell, String token, boolean compares) {
    if (compares) {
      Long freed =
          redis.eval(RELEASE, ScriptOutputType.INTEGER, new String[] {lockKey(cell)}, token);
      source.mark(cell, LOCK_FREED, freed == 1 ? "its own" : "kept: it has another owner");
    } else {
      long freed = redis.del(lockKey(cell));
      source.mark(cell, LOCK_FREED, freed == 1 ? "regardless of its owner" : "no lock existed");
    }
  }

  static void pause(long millis) throws InterruptedException {
    // Add jitter so that the waiting callers do not all poll at the same moment.
    TimeUnit.MICROSECONDS.sleep(
        ThreadLocalRandom.current().nextLong(millis * 500, millis * 1500 + 1));
  }

  @Override
  public final void seedExpired(Cell cell, Leaderboard value) throws InterruptedException {
    redis.psetex(valueKey(cell), 1, Json.write(value));
    while (redis.get(valueKey(cell)) != null) {
      TimeUnit.MILLISECONDS.sleep(1);
    }
  }

  @Override
  public final void invalidate(Cell cell) {
    redis.del(valueKey(cell));
  }

  /** Loads on every miss. */
  static final class Unprotected extends CacheAside {
    Unprotected(RedisClusterCommands<String, String> redis, Source source, String prefix) {
      super(redis, source, prefix);
    }

    @Override
    public Leaderboard read(Cell cell, Terms terms) throws Exception {
      Leaderboard value = cached(cell);
      if (value == null) {
        source.mark(cell, MISS, null);
        value = source.load(cell);
        store(cell, value);
      }
      return value;
    }
  }

  /** Shares one load among the callers in this process (single-flight). */
  static final class InProcess extends CacheAside {
    private final ConcurrentMap<String, CompletableFuture<Leaderboard>> flights =
        new ConcurrentHashMap<>();

    InProcess(RedisClusterCommands<String, String> redis, Source source, String prefix) {
      super(redis, source, prefix);
    }

    @Override
    public Leaderboard read(Cell cell, Terms terms) throws Exception {
      Leaderboard value = cached(cell);
      if (value != null) {
        return value;
      }
      CompletableFuture<Leaderboard> mine = new CompletableFuture<>();
      CompletableFuture<Leaderboard> other = flights.putIfAbsent(cell.name(), mine);
      if (other != null) {
        return other.get();
      }
      try {
        // Another load may have finished since the read above.
        value = cached(cell);
        if (value == null) {
          source.mark(cell, MISS, null);
          value = source.load(cell);
          store(cell, value);
        }
        mine.complete(value);
        return value;
      } catch (Exception e) {
        mine.completeExceptionally(e);
        throw e;
      } finally {
        flights.remove(cell.name(), mine);
      }
    }
  }

  /** The standard recipe: lock, re-check, load, store, unlock. Other callers poll with jitter. */
  static final class Recipe extends CacheAside {
    /** A lock duration that outlasts the slowest load the demo allows. */
    static final long LONG_LOCK_MILLIS = 30_000;

    private final boolean compares;

    Recipe(
        RedisClusterCommands<String, String> redis,
        Source source,
        String prefix,
        boolean compares) {
      super(redis, source, prefix);
      this.compares = compares;
    }

    @Override
    public @Nullable Leaderboard read(Cell cell, Terms terms) throws Exception {
      String token = UUID.randomUUID().toString();
      while (terms.goesOn()) {
        Leaderboard value = cached(cell);
        if (value != null) {
          return value;
        }
        if (tryLock(cell, token)) {
          try {
            // The previous holder may have stored a value since the read above.
            value = cached(cell);
            if (value == null) {
              source.mark(cell, MISS, null);
              value = source.load(cell);
              store(cell, value);
            }
            return value;
          } finally {
            unlock(cell, token, compares);
          }
        }
        pause(POLL_MILLIS);
      }
      return null;
    }
  }

  /** Locks with EXISTS followed by SET. A caller that checks between the two also gets the lock. */
  static final class CheckThenSet extends CacheAside {
    /** Simulates a GC pause or a slow network between the two commands. */
    private static final long BETWEEN_MILLIS = 10;

    CheckThenSet(RedisClusterCommands<String, String> redis, Source source, String prefix) {
      super(redis, source, prefix);
    }

    @Override
    public @Nullable Leaderboard read(Cell cell, Terms terms) throws Exception {
      while (terms.goesOn()) {
        Leaderboard value = cached(cell);
        if (value != null) {
          return value;
        }
        if (redis.exists(lockKey(cell)) == 0) {
          TimeUnit.MILLISECONDS.sleep(BETWEEN_MILLIS);
          redis.psetex(lockKey(cell), Cell.TIME_TO_LIVE_MILLIS, "held");
          source.mark(cell, LOCK_TAKEN, null);
          try {
            value = source.load(cell);
            store(cell, value);
            return value;
          } finally {
            redis.del(lockKey(cell));
            source.mark(cell, LOCK_FREED, null);
          }
        }
        pause(POLL_MILLIS);
      }
      return null;
    }
  }

  /** Locks with SETNX followed by EXPIRE. If the holder dies in between, the lock never expires. */
  static final class SetnxThenExpire extends CacheAside {
    private final Consumer<Report> reports;

    SetnxThenExpire(
        RedisClusterCommands<String, String> redis,
        Source source,
        String prefix,
        Consumer<Report> reports) {
      super(redis, source, prefix);
      this.reports = reports;
    }

    @Override
    public @Nullable Leaderboard read(Cell cell, Terms terms) throws Exception {
      while (terms.goesOn()) {
        Leaderboard value = cached(cell);
        if (value != null) {
          return value;
        }
        if (redis.setnx(lockKey(cell), "held")) {
          source.mark(cell, LOCK_TAKEN, "no TTL");
          reports.accept(new Report.BetweenCommands(cell.name()));
          // The coordinator kills this process now.
          while (terms.goesOn()) {
            pause(POLL_MILLIS);
          }
          redis.pexpire(lockKey(cell), cell.leaseMillis());
          try {
            value = source.load(cell);
            store(cell, value);
            return value;
          } finally {
            redis.del(lockKey(cell));
          }
        }
        pause(POLL_MILLIS);
      }
      return null;
    }
  }

  /**
   * Uses a lock that expires before the load ends. Nothing is cached: every caller loads, and the
   * lock is meant to limit the database to one query at a time.
   *
   * <p>Constant demand and varying load times reveal why the release method matters. With a token
   * check, a late release has no effect. One lock is granted per lease duration, so concurrency is
   * at most the longest load divided by the lease, plus one.
   *
   * <p>With a plain DEL, a late release deletes the next holder's lock and admits another caller,
   * who later does the same. The number of holders never falls, and it grows whenever a lock
   * expires between two deletions.
   */
  static final class Lock extends CacheAside {

    private final boolean compares;

    Lock(
        RedisClusterCommands<String, String> redis,
        Source source,
        String prefix,
        boolean compares) {
      super(redis, source, prefix);
      this.compares = compares;
    }

    @Override
    public @Nullable Leaderboard read(Cell cell, Terms terms) throws Exception {
      String token = UUID.randomUUID().toString();
      while (terms.goesOn()) {
        long askedMicros = WallClock.micros();
        if (tryLock(cell, token)) {
          try {
            return source.load(cell, askedMicros);
          } finally {
            unlock(cell, token, compares);
          }
        }
        pause(cell.leaseMillis() / 3);
      }
      return null;
    }
  }
}
