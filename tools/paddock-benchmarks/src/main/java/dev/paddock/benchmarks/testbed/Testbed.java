/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.testbed;

import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CommandCounter;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The Redis server and worker JVMs that the benchmarks run on. They all stop when this object is
 * closed or this JVM exits. If this JVM is killed, any running worker stops Redis and itself.
 */
public final class Testbed implements AutoCloseable {
  public static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final long POLL_MILLIS = 20;
  private static final int IDLE_POLLS = 5;
  private static final int MAX_POLLS_UNTIL_IDLE = 500;

  private static final List<String> FLEET_JVM_OPTIONS =
      List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:-UseDynamicNumberOfCompilerThreads");
  private static final List<String> SINGLE_JVM_OPTIONS = List.of("-Xms512m", "-Xmx1g");

  private final Scale scale;
  private final Class<?> mainClass;
  private final PrintStream progress;
  private final Set<WorkerProcess> workers = ConcurrentHashMap.newKeySet();
  private final Thread shutdownHook = new Thread(this::killChildren, "benchmark-reaper");
  private final RedisServerProcess server;
  private final List<WorkerProcess> fleet = new ArrayList<>();
  private volatile boolean shuttingDown;

  /** Starts Redis. Workers will run the {@code worker} subcommand of {@code mainClass}. */
  public Testbed(Scale scale, Class<?> mainClass, PrintStream progress) {
    this.scale = scale;
    this.mainClass = mainClass;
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

  public Scale scale() {
    return scale;
  }

  public RedisServerProcess server() {
    return server;
  }

  public String redisVersion() {
    return ServerInfo.of(server.console(), "server").fields().getOrDefault("redis_version", "?");
  }

  public void log(String text) {
    progress.println(text);
    progress.flush();
  }

  /** Starts a worker JVM, which the caller must close. */
  public WorkerProcess startWorker() throws IOException, InterruptedException {
    return startWorker(List.of());
  }

  /** Starts a worker JVM that also stops the given servers if this JVM dies. */
  public WorkerProcess startWorker(List<RedisServerProcess> more)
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
    WorkerProcess worker =
        WorkerProcess.start(mainClass, new Request.Hello(server.uri(), pids), options);
    workers.add(worker);
    if (shuttingDown) {
      worker.destroy();
    }
    return worker;
  }

  public List<WorkerProcess> fleet(int size) throws IOException, InterruptedException {
    while (fleet.size() < size) {
      WorkerProcess worker = start(FLEET_JVM_OPTIONS, List.of());
      // Start one JVM at a time, or they compete for CPU and time out.
      worker.await(Reply.Ready.class, TIMEOUT);
      fleet.add(worker);
    }
    return List.copyOf(fleet.subList(0, size));
  }

  /** Restarts the workers, because earlier benchmarks may have warmed up only one contender. */
  public List<WorkerProcess> freshFleet(int size) throws IOException, InterruptedException {
    fleet.forEach(WorkerProcess::close);
    fleet.forEach(workers::remove);
    fleet.clear();
    return fleet(size);
  }

  /** Returns the command count without periodic commands: Paddock's TIME and Redisson's PING. */
  public static long commands(CommandCounter counter) {
    Map<String, Long> counts = counter.counts();
    return counts.values().stream().mapToLong(Long::longValue).sum()
        - counts.getOrDefault("TIME", 0L)
        - counts.getOrDefault("PING", 0L);
  }

  /** Waits up to about ten seconds for commands to stop arriving, and returns their count. */
  public static long commandsWhenIdle(CommandCounter counter) throws InterruptedException {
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
