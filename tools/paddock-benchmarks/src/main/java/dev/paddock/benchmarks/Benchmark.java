/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/** The available benchmarks, in the order in which they are reported. */
enum Benchmark {
  HIT("hit", "hits with one key per thread, against plain Lettuce"),
  HOT_KEY("hot-key", "hits on one key from 64 threads, against plain Lettuce"),
  JEDIS("jedis", "hits through Jedis, against one plain connection per thread"),
  BURST("burst", "50,000 asynchronous reads of cached keys, against asynchronous Lettuce"),
  BULK("bulk", "getAll of 1,000 keys over a 200 ms round trip"),
  COMMANDS("commands", "Redis commands per hit, cold fill and refresh"),
  COLD_FILL("cold-fill", "latency of a cold fill, against three sequential commands"),
  HERD("herd", "thundering herd: 4 JVMs of 50 callers read a key that takes 200 ms to load"),
  HERD_SCALE("herd-scale", "commands per herd with 2, 4 and 8 JVMs, and with 200 callers per JVM"),
  FILLS("fills", "10,000 cold keys, 64 threads and 1 ms loads, against minimal single-flight"),
  LEASE("lease", "locks: uncontended, contended by 4 JVMs of 4 threads, and Redlock on 5 servers"),
  CONTENTION(
      "contention", "4 JVMs of 4 threads on a lock with no work inside, against a SET NX loop"),
  SPRING("spring", "hits and a herd through @Cacheable, adopted, against RedisCacheManager alone"),
  SPRING_MISS(
      "spring-miss",
      "misses, absent rows and allEntries, adopted, against RedisCacheManager alone"),
  SPRING_COST(
      "spring-cost",
      "CPU and allocation per call, puts, evictions, misses against a minimal writer"),
  SPRING_MIX("spring-mix", "ordinary traffic, limited by a connection pool or by CPU"),
  SPRING_CLEAR("spring-clear", "latency and stale reads of a cache that is cleared often"),
  SPRING_DELETE("spring-delete", "old values that stay after deletes by another client"),
  SPRING_OBSERVE(
      "spring-observe",
      "hits and misses with protection=observe or off, against RedisCacheManager"),
  SPRING_WAIT(
      "spring-wait",
      "open-in-view, never-cached results and a hung Redis, against RedisCacheManager"),
  RECOVERY("recovery", "the time until a hot key is cached again after an overload of its source"),
  SPRING_REFRESH(
      "spring-refresh", "Zipf traffic on 4 adopted instances, with early refresh against without"),
  OUTBOX("outbox", "a PostgreSQL write through the outbox, against one with a bare extra INSERT"),
  LIBRARIES(
      "libraries",
      "herds, fills, hits and near hits, against Caffeine, Spring, Redisson and JetCache"),
  OUTAGE("outage", "200 callers while Redis is frozen, killed, read-only or out of memory"),
  MEMORY("memory", "retained heap, heap per in-flight load, and Redis memory per entry"),
  CPU("cpu", "CPU time of the JVMs and Redis per herd, against minimal single-flight"),
  JOIN("join", "time and allocation of a hit and of joining an in-flight load (JMH)");

  private final String title;
  private final String summary;

  Benchmark(String title, String summary) {
    this.title = title;
    this.summary = summary;
  }

  String title() {
    return title;
  }

  String summary() {
    return summary;
  }

  List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
    return switch (this) {
      case HIT -> Throughput.hit(testbed);
      case HOT_KEY -> Throughput.hotKey(testbed);
      case JEDIS -> Throughput.jedis(testbed);
      case BURST -> Bursts.measure(testbed);
      case BULK -> BulkReads.measure(testbed);
      case COMMANDS -> CommandCounts.measure(testbed);
      case COLD_FILL -> ColdFills.latency(testbed);
      case HERD -> testbed.herds().lines();
      case HERD_SCALE -> Herds.measureScaling(testbed);
      case FILLS -> ColdFills.throughput(testbed);
      case LEASE -> LockBenchmarks.measure(testbed);
      case CONTENTION -> Contention.measure(testbed);
      case SPRING -> SpringAdoption.measure(testbed);
      case SPRING_MISS, SPRING_COST -> testbed.springCalls(this);
      case SPRING_MIX -> SpringMix.measure(testbed);
      case SPRING_CLEAR -> SpringClears.measure(testbed);
      case SPRING_DELETE -> SpringDeletes.measure(testbed);
      case SPRING_OBSERVE -> SpringMisses.measureUnprotected(testbed);
      case SPRING_WAIT -> SpringWaiting.measure(testbed);
      case RECOVERY -> Recovery.measure(testbed);
      case SPRING_REFRESH -> SpringRefresh.measure(testbed);
      case OUTBOX -> OutboxWrites.measure(testbed);
      case LIBRARIES -> Libraries.measure(testbed);
      case OUTAGE -> Outages.measure(testbed);
      case MEMORY -> Memory.measure(testbed);
      case CPU -> testbed.herds().cpuLines();
      case JOIN -> JmhBenchmarks.measure(testbed);
    };
  }

  static List<String> titles() {
    return Arrays.stream(values()).map(Benchmark::title).toList();
  }
}
