/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import dev.paddock.testkit.CommandCounter;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The Redis server and worker JVMs that the benchmarks run on. They all stop when this object is
 * closed or this JVM exits. If this JVM is killed, any running worker stops Redis and itself.
 */
final class Testbed implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final long POLL_MILLIS = 20;
  private static final int IDLE_POLLS = 5;
  private static final int MAX_POLLS_UNTIL_IDLE = 500;

  private static final List<String> FLEET_JVM_OPTIONS =
      List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:-UseDynamicNumberOfCompilerThreads");
  private static final List<String> SINGLE_JVM_OPTIONS = List.of("-Xms512m", "-Xmx1g");

  private final Scale scale;
  private final PrintStream progress;
  private final Set<WorkerProcess> workers = ConcurrentHashMap.newKeySet();
  private final Thread shutdownHook = new Thread(this::killChildren, "benchmark-reaper");
  private final RedisServerProcess server;
  private final List<WorkerProcess> fleet = new ArrayList<>();
  private volatile boolean shuttingDown;
  private @Nullable Herds herds;
  private @Nullable List<ResultLine> springCostResults;

  Testbed(Scale scale, PrintStream progress) {
    this.scale = scale;
    this.progress = progress;
    this.server = RedisServerProcess.start();
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  private void killChildren() {
    shuttingDown = true;
    workers.forEach(WorkerProcess::destroy);
    // JMH does not expose the JVMs that it forks, so find them among the child processes.
    ProcessHandle.current()
        .children()
        .filter(child -> child.pid() != server.pid())
        .forEach(ProcessHandle::destroyForcibly);
  }

  Scale scale() {
    return scale;
  }

  RedisServerProcess server() {
    return server;
  }

  String redisVersion() {
    return server
        .console()
        .text("INFO", "server")
        .lines()
        .filter(line -> line.startsWith("redis_version:"))
        .map(line -> line.substring("redis_version:".length()).strip())
        .findFirst()
        .orElse("?");
  }

  void log(String text) {
    progress.println(text);
    progress.flush();
  }

  /** Starts a worker JVM, which the caller must close. */
  WorkerProcess startWorker() throws IOException, InterruptedException {
    return startWorker(List.of());
  }

  /** Starts a worker JVM that also stops the given servers if this JVM dies. */
  WorkerProcess startWorker(List<RedisServerProcess> more)
      throws IOException, InterruptedException {
    WorkerProcess worker = start(SINGLE_JVM_OPTIONS, more);
    worker.await(Reply.Ready.class, TIMEOUT);
    return worker;
  }

  private WorkerProcess start(List<String> arguments, List<RedisServerProcess> more)
      throws IOException {
    List<Long> pids = new ArrayList<>();
    pids.add(server.pid());
    more.forEach(each -> pids.add(each.pid()));
    List<String> options = new ArrayList<>(arguments);
    options.addAll(scale.jvmOptions());
    WorkerProcess worker = WorkerProcess.start(new Request.Hello(server.uri(), pids), options);
    workers.add(worker);
    if (shuttingDown) {
      worker.destroy();
    }
    return worker;
  }

  List<WorkerProcess> fleet(int size) throws IOException, InterruptedException {
    while (fleet.size() < size) {
      WorkerProcess worker = start(FLEET_JVM_OPTIONS, List.of());
      // Start one JVM at a time, or they compete for CPU and time out.
      worker.await(Reply.Ready.class, TIMEOUT);
      fleet.add(worker);
    }
    return List.copyOf(fleet.subList(0, size));
  }

  /** Restarts the workers, because earlier benchmarks may have warmed up only one contender. */
  List<WorkerProcess> freshFleet(int size) throws IOException, InterruptedException {
    fleet.forEach(WorkerProcess::close);
    fleet.forEach(workers::remove);
    fleet.clear();
    return fleet(size);
  }

  /** Returns the results of the {@code herd} and {@code cpu} benchmarks, measured only once. */
  Herds herds() throws IOException, InterruptedException {
    Herds made = herds;
    if (made == null) {
      made = Herds.measure(this);
      herds = made;
    }
    return made;
  }

  /** Returns one benchmark's results from {@link SpringMisses}, which runs only on first use. */
  List<ResultLine> springCostResults(Benchmark benchmark) throws IOException, InterruptedException {
    if (springCostResults == null) {
      springCostResults = SpringMisses.measure(this);
    }
    return springCostResults.stream()
        .filter(line -> line.benchmark().equals(benchmark.title()))
        .toList();
  }

  /** Returns the command count without periodic commands: Paddock's TIME and Redisson's PING. */
  static long commands(CommandCounter counter) {
    Map<String, Long> counts = counter.counts();
    return counts.values().stream().mapToLong(Long::longValue).sum()
        - counts.getOrDefault("TIME", 0L)
        - counts.getOrDefault("PING", 0L);
  }

  /** Waits up to about ten seconds for commands to stop arriving, and returns their count. */
  static long commandsWhenIdle(CommandCounter counter) throws InterruptedException {
    long count = commands(counter);
    int quiet = 0;
    for (int i = 0; i < MAX_POLLS_UNTIL_IDLE && quiet < IDLE_POLLS; i++) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      long now = commands(counter);
      quiet = now == count ? quiet + 1 : 0;
      count = now;
    }
    return count;
  }

  @Override
  public void close() {
    workers.forEach(WorkerProcess::close);
    server.close();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down, so the hook cannot be removed.
    }
  }
}
