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
  HIT("hit", "hits with one key per thread, against plain Lettuce") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return Throughput.hit(testbed);
    }
  },
  HOT_KEY("hot-key", "hits on one key from 64 threads, against plain Lettuce") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return Throughput.hotKey(testbed);
    }
  },
  JEDIS("jedis", "hits through Jedis, against one plain connection per thread") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return Throughput.jedis(testbed);
    }
  },
  BURST("burst", "50,000 asynchronous reads of cached keys, against asynchronous Lettuce") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return Bursts.measure(testbed);
    }
  },
  BULK("bulk", "getAll of 1,000 keys over a 200 ms round trip") {
    @Override
    List<ResultLine> measure(Testbed testbed) {
      return BulkReads.measure(testbed);
    }
  },
  COMMANDS("commands", "Redis commands per hit, cold fill and refresh") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return CommandCounts.measure(testbed);
    }
  },
  COLD_FILL("cold-fill", "latency of a cold fill, against three sequential commands") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return ColdFills.latency(testbed);
    }
  },
  HERD("herd", "thundering herd: 4 JVMs of 50 callers read a key that takes 200 ms to load") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return testbed.herds().lines();
    }
  },
  HERD_SCALE("herd-scale", "commands per herd with 2, 4 and 8 JVMs, and with 200 callers per JVM") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return Herds.measureScaling(testbed);
    }
  },
  FILLS("fills", "10,000 cold keys, 64 threads and 1 ms loads, against minimal single-flight") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return ColdFills.throughput(testbed);
    }
  },
  LEASE("lease", "locks: uncontended, contended by 4 JVMs of 4 threads, and Redlock on 5 servers") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return LockBenchmarks.measure(testbed);
    }
  },
  CONTENTION(
      "contention", "4 JVMs of 4 threads on a lock with no work inside, against a SET NX loop") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return Contention.measure(testbed);
    }
  },
  SPRING("spring", "hits and a herd through @Cacheable, adopted, against RedisCacheManager alone") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return SpringAdoption.measure(testbed);
    }
  },
  SPRING_MISS(
      "spring-miss",
      "misses, absent rows and allEntries, adopted, against RedisCacheManager alone") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return testbed.springCalls(this);
    }
  },
  SPRING_COST(
      "spring-cost",
      "CPU and allocation per call, puts, evictions, misses against a minimal writer") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return testbed.springCalls(this);
    }
  },
  SPRING_MIX("spring-mix", "ordinary traffic, limited by a connection pool or by CPU") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return SpringMix.measure(testbed);
    }
  },
  SPRING_CLEAR("spring-clear", "latency and stale reads of a cache that is cleared often") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws InterruptedException {
      return SpringClears.measure(testbed);
    }
  },
  SPRING_DELETE("spring-delete", "old values that stay after deletes by another client") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws InterruptedException {
      return SpringDeletes.measure(testbed);
    }
  },
  SPRING_OBSERVE(
      "spring-observe",
      "hits and misses with protection=observe or off, against RedisCacheManager") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return SpringMisses.measureUnprotected(testbed);
    }
  },
  SPRING_WAIT(
      "spring-wait",
      "open-in-view, never-cached results and a hung Redis, against RedisCacheManager") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws InterruptedException {
      return SpringWaiting.measure(testbed);
    }
  },
  RECOVERY("recovery", "the time until a hot key is cached again after an overload of its source") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws InterruptedException {
      return Recovery.measure(testbed);
    }
  },
  SPRING_REFRESH(
      "spring-refresh", "Zipf traffic on 4 adopted instances, with early refresh against without") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return SpringRefresh.measure(testbed);
    }
  },
  OUTBOX("outbox", "a PostgreSQL write through the outbox, against one with a bare extra INSERT") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException {
      return OutboxWrites.measure(testbed);
    }
  },
  LIBRARIES(
      "libraries",
      "herds, fills, hits and near hits, against Caffeine, Spring, Redisson and JetCache") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return Libraries.measure(testbed);
    }
  },
  OUTAGE("outage", "200 callers while Redis is frozen, killed, read-only or out of memory") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws InterruptedException {
      return Outages.measure(testbed);
    }
  },
  MEMORY("memory", "retained heap, heap per in-flight load, and Redis memory per entry") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return Memory.measure(testbed);
    }
  },
  CPU("cpu", "CPU time of the JVMs and Redis per herd, against minimal single-flight") {
    @Override
    List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException {
      return testbed.herds().cpuLines();
    }
  },
  JOIN("join", "time and allocation of a hit and of joining an in-flight load (JMH)") {
    @Override
    List<ResultLine> measure(Testbed testbed) {
      return JmhBenchmarks.measure(testbed);
    }
  };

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

  abstract List<ResultLine> measure(Testbed testbed) throws IOException, InterruptedException;

  static List<String> titles() {
    return Arrays.stream(values()).map(Benchmark::title).toList();
  }
}
