/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.CacheSpec;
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

/** Cache-aside and locking recipes as they are commonly written by hand, bugs included. */
abstract class HandWrittenReader implements CacheReader {
  private static final long POLL_MILLIS = 40;

  private static final String MISS_EVENT = "Miss";
  private static final String STORED_EVENT = "Stored";
  private static final String LOCK_TAKEN_EVENT = "LockTaken";
  private static final String LOCK_FREED_EVENT = "LockFreed";
  private static final String RELEASE_SCRIPT =
      "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL',"
          + " KEYS[1]) end return 0";

  final RedisClusterCommands<String, String> redis;
  final SimulatedDatabase database;
  private final String prefix;

  HandWrittenReader(
      RedisClusterCommands<String, String> redis, SimulatedDatabase database, String prefix) {
    this.redis = redis;
    this.database = database;
    this.prefix = prefix;
  }

  final String valueKey(CacheSpec spec) {
    return spec.valueKey(prefix);
  }

  final String lockKey(CacheSpec spec) {
    return spec.lockKey(prefix);
  }

  final @Nullable Leaderboard readCached(CacheSpec spec) {
    String json = redis.get(valueKey(spec));
    return json == null ? null : Json.read(json, Leaderboard.class);
  }

  final void store(CacheSpec spec, Leaderboard value) {
    redis.set(valueKey(spec), Json.write(value), SetArgs.Builder.px(CacheSpec.TIME_TO_LIVE_MILLIS));
    database.addToTimeline(spec, STORED_EVENT, null);
  }

  final boolean tryLock(CacheSpec spec, String token) {
    boolean taken =
        "OK".equals(redis.set(lockKey(spec), token, SetArgs.Builder.nx().px(spec.leaseMillis())));
    if (taken) {
      database.addToTimeline(spec, LOCK_TAKEN_EVENT, spec.leaseMillis() + " ms");
    }
    return taken;
  }

  final void unlock(CacheSpec spec, String token, boolean checksToken) {
    if (checksToken) {
      Long freed =
          redis.eval(RELEASE_SCRIPT, ScriptOutputType.INTEGER, new String[] {lockKey(spec)}, token);
      database.addToTimeline(
          spec, LOCK_FREED_EVENT, freed == 1 ? "its own" : "kept: it has another owner");
    } else {
      long freed = redis.del(lockKey(spec));
      database.addToTimeline(
          spec, LOCK_FREED_EVENT, freed == 1 ? "regardless of its owner" : "no lock existed");
    }
  }

  static void sleepWithJitter(long millis) throws InterruptedException {
    TimeUnit.MICROSECONDS.sleep(
        ThreadLocalRandom.current().nextLong(millis * 500, millis * 1500 + 1));
  }

  @Override
  public final void seedExpired(CacheSpec spec, Leaderboard value) throws InterruptedException {
    redis.set(valueKey(spec), Json.write(value), SetArgs.Builder.px(1));
    while (redis.get(valueKey(spec)) != null) {
      TimeUnit.MILLISECONDS.sleep(1);
    }
  }

  @Override
  public final void invalidate(CacheSpec spec) {
    redis.del(valueKey(spec));
  }

  /** Loads on every miss. */
  static final class Unprotected extends HandWrittenReader {
    Unprotected(
        RedisClusterCommands<String, String> redis, SimulatedDatabase database, String prefix) {
      super(redis, database, prefix);
    }

    @Override
    public Leaderboard read(CacheSpec spec, Deadline deadline) throws Exception {
      Leaderboard value = readCached(spec);
      if (value == null) {
        database.addToTimeline(spec, MISS_EVENT, null);
        value = database.load(spec);
        store(spec, value);
      }
      return value;
    }
  }

  /** Shares one load among the callers in this process (single-flight). */
  static final class InProcess extends HandWrittenReader {
    private final ConcurrentMap<String, CompletableFuture<Leaderboard>> inFlight =
        new ConcurrentHashMap<>();

    InProcess(
        RedisClusterCommands<String, String> redis, SimulatedDatabase database, String prefix) {
      super(redis, database, prefix);
    }

    @Override
    public Leaderboard read(CacheSpec spec, Deadline deadline) throws Exception {
      Leaderboard value = readCached(spec);
      if (value != null) {
        return value;
      }
      CompletableFuture<Leaderboard> mine = new CompletableFuture<>();
      CompletableFuture<Leaderboard> other = inFlight.putIfAbsent(spec.name(), mine);
      if (other != null) {
        return other.get();
      }
      try {
        // Read again, because another load may have finished since the first read.
        value = readCached(spec);
        if (value == null) {
          database.addToTimeline(spec, MISS_EVENT, null);
          value = database.load(spec);
          store(spec, value);
        }
        mine.complete(value);
        return value;
      } catch (Exception e) {
        mine.completeExceptionally(e);
        throw e;
      } finally {
        inFlight.remove(spec.name(), mine);
      }
    }
  }

  /** The standard recipe: lock, re-check, load, store, unlock. Other callers poll with jitter. */
  static final class DoubleCheckedLock extends HandWrittenReader {

    private final boolean checksToken;

    DoubleCheckedLock(
        RedisClusterCommands<String, String> redis,
        SimulatedDatabase database,
        String prefix,
        boolean checksToken) {
      super(redis, database, prefix);
      this.checksToken = checksToken;
    }

    @Override
    public @Nullable Leaderboard read(CacheSpec spec, Deadline deadline) throws Exception {
      String token = UUID.randomUUID().toString();
      while (deadline.hasTimeLeft()) {
        Leaderboard value = readCached(spec);
        if (value != null) {
          return value;
        }
        if (tryLock(spec, token)) {
          try {
            // Read again, because the previous lock holder may have just stored a value.
            value = readCached(spec);
            if (value == null) {
              database.addToTimeline(spec, MISS_EVENT, null);
              value = database.load(spec);
              store(spec, value);
            }
            return value;
          } finally {
            unlock(spec, token, checksToken);
          }
        }
        sleepWithJitter(POLL_MILLIS);
      }
      return null;
    }
  }

  /** Locks with EXISTS followed by SET. A caller that checks between the two also gets the lock. */
  static final class CheckThenSet extends HandWrittenReader {
    /** Simulates a GC pause or a slow network between checking the lock and setting it. */
    private static final long RACE_WINDOW_MILLIS = 10;

    CheckThenSet(
        RedisClusterCommands<String, String> redis, SimulatedDatabase database, String prefix) {
      super(redis, database, prefix);
    }

    @Override
    public @Nullable Leaderboard read(CacheSpec spec, Deadline deadline) throws Exception {
      while (deadline.hasTimeLeft()) {
        Leaderboard value = readCached(spec);
        if (value != null) {
          return value;
        }
        if (redis.exists(lockKey(spec)) == 0) {
          TimeUnit.MILLISECONDS.sleep(RACE_WINDOW_MILLIS);
          redis.set(lockKey(spec), "held", SetArgs.Builder.px(CacheSpec.TIME_TO_LIVE_MILLIS));
          database.addToTimeline(spec, LOCK_TAKEN_EVENT, null);
          try {
            value = database.load(spec);
            store(spec, value);
            return value;
          } finally {
            redis.del(lockKey(spec));
            database.addToTimeline(spec, LOCK_FREED_EVENT, null);
          }
        }
        sleepWithJitter(POLL_MILLIS);
      }
      return null;
    }
  }

  /** Locks with SETNX followed by EXPIRE. If the holder dies in between, the lock never expires. */
  static final class SetnxThenExpire extends HandWrittenReader {
    private final Consumer<WorkerMessage> messageSender;

    SetnxThenExpire(
        RedisClusterCommands<String, String> redis,
        SimulatedDatabase database,
        String prefix,
        Consumer<WorkerMessage> messageSender) {
      super(redis, database, prefix);
      this.messageSender = messageSender;
    }

    @Override
    @SuppressWarnings("deprecation") // SETNX is the mistake that this recipe shows.
    public @Nullable Leaderboard read(CacheSpec spec, Deadline deadline) throws Exception {
      while (deadline.hasTimeLeft()) {
        Leaderboard value = readCached(spec);
        if (value != null) {
          return value;
        }
        if (redis.setnx(lockKey(spec), "held")) {
          database.addToTimeline(spec, LOCK_TAKEN_EVENT, "no TTL");
          messageSender.accept(new WorkerMessage.LockedWithoutTtl(spec.name()));
          // Wait here for the coordinator to kill this process, before the lock gets its TTL.
          while (deadline.hasTimeLeft()) {
            sleepWithJitter(POLL_MILLIS);
          }
          redis.pexpire(lockKey(spec), spec.leaseMillis());
          try {
            value = database.load(spec);
            store(spec, value);
            return value;
          } finally {
            redis.del(lockKey(spec));
          }
        }
        sleepWithJitter(POLL_MILLIS);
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
  static final class LockOnly extends HandWrittenReader {

    private final boolean checksToken;

    LockOnly(
        RedisClusterCommands<String, String> redis,
        SimulatedDatabase database,
        String prefix,
        boolean checksToken) {
      super(redis, database, prefix);
      this.checksToken = checksToken;
    }

    @Override
    public @Nullable Leaderboard read(CacheSpec spec, Deadline deadline) throws Exception {
      String token = UUID.randomUUID().toString();
      while (deadline.hasTimeLeft()) {
        long requestedMicros = WallClock.nowMicros();
        if (tryLock(spec, token)) {
          try {
            return database.load(spec, requestedMicros);
          } finally {
            unlock(spec, token, checksToken);
          }
        }
        sleepWithJitter(spec.leaseMillis() / 3);
      }
      return null;
    }
  }
}
