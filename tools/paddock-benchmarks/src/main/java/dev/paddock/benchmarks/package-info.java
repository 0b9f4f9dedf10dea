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
 * <p>docs/reference/performance.md has the workloads of the leading rows. The constants of {@code
 * Benchmark} describe the others.
 */
@NullMarked
package dev.paddock.benchmarks;

import org.jspecify.annotations.NullMarked;
