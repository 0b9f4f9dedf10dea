/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Benchmarks that compare Paddock with a baseline in the same run.
 *
 * <ul>
 *   <li>{@code Benchmark} lists the benchmarks and the classes that run them. Each result is a
 *       {@code ResultLine}, which may have a {@code Target}.
 *   <li>The coordinator: {@code BenchmarkCommand} (options), {@code Testbed} (Redis and the worker
 *       JVMs), {@code Scale} (sizes), {@code Pairs} (statistics), {@code Table} and {@code
 *       JsonReport}.
 *   <li>A worker: {@code WorkerCommand} reads requests, and {@code Worker} executes them.
 *   <li>{@code Contender} lists the implementations that are compared. Each has a {@code Reader},
 *       and the locks also have a {@code Locker}.
 *   <li>Publishing: {@code Rows} defines labels and targets; {@code Publication} updates the docs
 *       with {@code MarkdownTables} and {@code Chart}.
 *   <li>Between coordinator and worker: {@code Request} and {@code Reply}, one line of JSON each.
 * </ul>
 *
 * <p>{@code HeadlineResult} lists the leading rows, {@code Results} merges runs for publishing, and
 * {@code UserServerBenchmark} measures a user's own Redis.
 *
 * <p>docs/reference/performance.md has the workloads of the leading rows. The others are:
 *
 * <ul>
 *   <li>{@code hot-key}, {@code jedis}, {@code burst}: 64 threads read one key, against a
 *       synchronous GET on one connection. One or 16 threads read through Jedis, against a
 *       connection per thread. One thread makes 50,000 asynchronous reads.
 *   <li>{@code commands}, {@code cold-fill}, {@code fills}: One thread makes hits, cold fills and
 *       refreshes; its fills are timed after 5,000 warm-up fills. After five warm-up rounds, 64
 *       threads fill 10,000 cold keys with 1 ms loads. The baselines are the minimal single-flight
 *       of the herd, Paddock's scripts sent directly, and a polling SET NX lock.
 *   <li>{@code herd}, {@code herd-scale}, {@code cpu}: The wait runs from the end of the load to
 *       each answer. "Before warm-up" covers the first three herds of new JVMs. The herd also runs
 *       with 2 and 8 JVMs, and with 200 callers per JVM.
 *   <li>{@code spring-miss}: An absent row is a null that {@code unless} rejects. {@code
 *       allEntries} is the time for which one eviction blocks its caller.
 *   <li>{@code spring-cost}: Sixteen threads also read 2,500 cold keys through a 10 ms method, read
 *       cached keys, and evict 10,000 keys one by one, until the keys are gone. CPU time and
 *       allocation cover the application's Java threads, but not the JIT compiler, the garbage
 *       collector or Redis.
 *   <li>{@code spring-observe}: The hits and misses of {@code spring-cost}, with protection
 *       observed or off.
 *   <li>{@code spring-wait}: Twenty threads call a 200 ms method whose result is never cached, with
 *       a new key for each sample.
 *   <li>{@code recovery}: A key that stays uncached counts as 20 s, and the target is three query
 *       timeouts. Failed calls are those that began after the stall.
 *   <li>{@code spring-refresh}: A further fleet has {@code early-refresh-at=0.7}. All fleets get
 *       the same calls at the same time, each on its own Redis. Hits are compared with the
 *       application without Paddock.
 *   <li>{@code outage}: While Redis fails, 200 callers read 10 cold keys with 100 ms loads, a 1 s
 *       command timeout and a 5 s outage TTL. An outage that outlasts that TTL allows a second load
 *       per key. Recovery ends when a value is stored again.
 *   <li>{@code outbox}: One thread updates a row in PostgreSQL, commits and invalidates, with and
 *       without {@code synchronous_commit}. The time includes the relay's marking of rows, but not
 *       their deletion.
 *   <li>{@code memory}, {@code join}: The heap is measured per idle key and per in-flight load, and
 *       Redis by MEMORY USAGE. JMH measures a hit, and joining an in-flight load against a map of
 *       futures.
 *   <li>{@code lease}, {@code contention}: Redlock runs on 5 servers, after 1,000 warm-up
 *       acquisitions. Unequal counters force a COMMIT round, and releases are not timed. Its
 *       baseline is one round of SET NX PX and HINCRBY, until the slowest reply. For contention, 4
 *       JVMs of 4 threads compete for an empty critical section, with 1 ms pauses. A benchmark
 *       fails if two holds overlap or a token does not grow.
 * </ul>
 */
@NullMarked
package dev.paddock.benchmarks;

import org.jspecify.annotations.NullMarked;
