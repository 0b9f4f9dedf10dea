/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.util.Arrays;
import java.util.List;

/** The available benchmarks, in the order in which they are reported. */
public enum Benchmark {
  HIT("hit", "hits with one key per thread, against plain Lettuce"),
  /** Measures hits on one key, against a synchronous GET on one shared connection. */
  HOT_KEY("hot-key", "hits on one key from 64 threads, against plain Lettuce"),
  /** Measures hits through Jedis, with one thread and with 16. */
  JEDIS("jedis", "hits through Jedis, against one plain connection per thread"),
  /** Measures asynchronous hits, all started by one thread. */
  BURST("burst", "50,000 asynchronous reads of cached keys, against asynchronous Lettuce"),
  BULK("bulk", "getAll of 1,000 keys over a 200 ms round trip"),
  /** The baselines send one MGET or UNLINK, pipeline their SETs, and protect nothing. */
  BATCH(
      "batch", "getAll, invalidateAll and deleteAll of 10 and 10,000 keys, against plain commands"),
  /** Counts the Redis commands of calls that one thread makes. */
  COMMANDS("commands", "Redis commands per hit, cold fill and refresh"),
  /**
   * Times the fills of one thread, after 5,000 warm-up fills. The row "before warm-up" covers the
   * first 1,000 fills of a new JVM.
   */
  COLD_FILL("cold-fill", "latency of a cold fill, against three sequential commands"),
  /**
   * Measures each caller's wait from the end of the load to its answer. The rows marked "before
   * warm-up" cover the first three herds in new JVMs.
   */
  HERD("herd", "thundering herd: 4 JVMs of 50 callers read a key that takes 200 ms to load"),
  HERD_SCALE("herd-scale", "commands per herd with 2, 4 and 8 JVMs, and with 200 callers per JVM"),
  /**
   * Measures fill throughput after five warm-up rounds. The baselines are a minimal single-flight
   * and a polling SET NX lock.
   */
  FILLS("fills", "10,000 cold keys, 64 threads and 1 ms loads, against minimal single-flight"),
  /**
   * Measures locks. Fails if two threads hold a lock at once or a fencing token does not grow. The
   * row "before warm-up" covers the first 1,000 acquisitions of a new JVM.
   *
   * <p>Redlock acquisitions are timed after 1,000 warm-up calls, without their releases. For the
   * results "with COMMIT", the servers get unequal token counters, which forces a second round.
   * Redlock's baseline sends SET NX PX and HINCRBY to all servers, and awaits the slowest reply.
   */
  LEASE("lease", "locks: uncontended, contended by 4 JVMs of 4 threads, and Redlock on 5 servers"),
  /** Fails if two threads hold the lock at once, or if a fencing token does not grow. */
  CONTENTION(
      "contention", "4 JVMs of 4 threads on a lock with no work inside, against a SET NX loop"),
  /** Fails if Redis does not have a lock for each key while the work runs. */
  MULTI_LOCK("multi-lock", "@Leased on 2 and 10 keys, uncontended, against Redisson's multi-lock"),
  SPRING("spring", "hits and a herd through @Cacheable, adopted, against RedisCacheManager alone"),
  /**
   * An "absent row" is a null result that {@code unless} keeps out of the cache. The {@code
   * allEntries} result is how long the caller is blocked while the cache is cleared.
   */
  SPRING_MISS(
      "spring-miss",
      "misses, absent rows and allEntries, adopted, against RedisCacheManager alone"),
  /**
   * Sixteen threads read 2,500 cold keys through a 10 ms method, read cached keys, and evict 10,000
   * keys one by one. Evictions are timed until the keys are gone. CPU time and allocation cover the
   * application's Java threads, but not the JIT compiler, the garbage collector or Redis.
   */
  SPRING_COST(
      "spring-cost",
      "CPU and allocation per call, puts, evictions, misses against a minimal writer"),
  /** One thread caches an order of 50 or 5,000 items, which both sides store as JSON. */
  SPRING_OWN(
      "spring-own",
      "allocation per miss and put in Paddock's own manager, against RedisCacheManager"),
  SPRING_MIX("spring-mix", "ordinary traffic, limited by a connection pool or by CPU"),
  SPRING_NEAR(
      "spring-near", "hits and CPU-bound traffic with a near cache, against RedisCacheManager"),
  /** One thread reads 50 values of 200 bytes with {@code CacheAside.getAll} on an adopted cache. */
  SPRING_PAGE(
      "spring-page",
      "warm and cold pages of 50 keys, against @Cacheable calls and hand-written code"),
  /** A miss calls a method that sleeps for 1 ms. */
  SPRING_VIRTUAL(
      "spring-virtual",
      "hits and misses on 256 virtual threads, adopted, against RedisCacheManager"),
  SPRING_CLEAR("spring-clear", "latency and stale reads of a cache that is cleared often"),
  SPRING_DELETE(
      "spring-delete",
      "old values that stay after deletes by another client, or with a lagging replica"),
  /** Measures the hits and 1 ms misses of {@code SpringMisses} on unprotected caches. */
  SPRING_OBSERVE(
      "spring-observe",
      "hits and misses with protection=observe or off, against RedisCacheManager"),
  /**
   * In the test of never-cached results, 20 threads call a method that takes 200 ms. Each sample
   * uses a new key.
   */
  SPRING_WAIT(
      "spring-wait",
      "open-in-view, never-cached results and a hung Redis, against RedisCacheManager"),
  /**
   * The key should be cached again within three times the query timeout. A key that stays uncached
   * counts as 20 s. Failed calls count only if they began after the source's stall had ended.
   */
  RECOVERY("recovery", "the time until a hot key is cached again after an overload of its source"),
  /**
   * Includes a fleet with {@code early-refresh-at=0.7}. All fleets get the same calls at the same
   * time, each on its own Redis. Hits are compared with the application without Paddock.
   */
  SPRING_REFRESH(
      "spring-refresh", "Zipf traffic on 4 adopted instances, with early refresh against without"),
  /**
   * One thread updates a row, commits and invalidates, with and without {@code synchronous_commit}.
   * The time includes marking the outbox rows as delivered, but not deleting them.
   */
  OUTBOX("outbox", "a PostgreSQL write through the outbox, against one with a bare extra INSERT"),
  LIBRARIES(
      "libraries",
      "herds, fills, hits and near hits, against Caffeine, Spring, Redisson and JetCache"),
  /**
   * The callers read 10 cold keys, with 100 ms loads and a 1 s command timeout. Values loaded
   * during the outage are kept for 5 s, so the target allows a second load per key if the outage
   * lasts longer. Recovery ends when a value is stored in Redis again.
   */
  OUTAGE("outage", "200 callers while Redis is frozen, killed, read-only or out of memory"),
  /** Measures the heap retained after reading many keys, and Redis memory with MEMORY USAGE. */
  MEMORY("memory", "retained heap, heap per in-flight load, and Redis memory per entry"),
  /** Starts a new JVM for each sample. */
  FOOTPRINT("footprint", "startup CPU, classes, threads, memory and meters, against plain Spring"),
  CPU("cpu", "CPU time of the JVMs and Redis per herd, against minimal single-flight"),
  /**
   * Calls a {@code @Cacheable} method that does no work, on one connection. The commands of 64
   * threads are pipelined, which makes a plain command much cheaper, but not a script.
   */
  REDIS_COST(
      "redis-cost", "Redis's CPU time, AOF bytes and hit counters, against RedisCacheManager"),
  /** The baseline is a plain GET for a hit, and a map of futures for joining a load. */
  JOIN("join", "time and allocation of a hit and of joining an in-flight load (JMH)");

  private final String title;
  private final String summary;

  Benchmark(String title, String summary) {
    this.title = title;
    this.summary = summary;
  }

  public String title() {
    return title;
  }

  public String summary() {
    return summary;
  }

  public static List<String> titles() {
    return Arrays.stream(values()).map(Benchmark::title).toList();
  }
}
