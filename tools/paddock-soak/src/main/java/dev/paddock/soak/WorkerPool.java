/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.cli.process.ChildProcesses;
import dev.paddock.cli.process.Json;
import dev.paddock.testkit.internal.ChildJvm;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The worker processes. The first connects to Redis directly, and each of the others has its own
 * fault proxies. With Redlock, all workers share one proxy per server instead.
 */
final class WorkerPool implements AutoCloseable {
  private static final long STARTUP_TIMEOUT_SECONDS = 60;

  private static final class Worker {
    final String name;
    final CountDownLatch ready = new CountDownLatch(1);
    final CountDownLatch done = new CountDownLatch(1);
    private @Nullable ChildJvm process;

    Worker(String name) {
      this.name = name;
    }

    ChildJvm process() {
      if (process == null) {
        throw new IllegalStateException("not started");
      }
      return process;
    }
  }

  private final Object startLock = new Object();
  private final List<Worker> workers = new ArrayList<>();
  private final List<@Nullable ProxyGroup> proxies = new ArrayList<>();
  private final History history;
  private final PrintStream stderr;
  private final SplittableRandom seeds;
  private final Instruction.Init initTemplate;
  private final Supplier<List<Long>> pids;
  private boolean closed;
  private int startedCount;

  /**
   * Creates an empty pool. Each worker's first instruction is {@code initTemplate} with the
   * worker's own seed and proxies, and the current server PIDs from {@code pids}.
   */
  WorkerPool(
      History history,
      PrintStream stderr,
      SplittableRandom seeds,
      Instruction.Init initTemplate,
      Supplier<List<Long>> pids) {
    this.history = history;
    this.stderr = stderr;
    this.seeds = seeds;
    this.initTemplate = initTemplate;
    this.pids = pids;
  }

  /** Starts the workers and waits until they are ready. */
  void start(int size, Deployment deployment) throws IOException, InterruptedException {
    for (int slot = 0; slot < size; slot++) {
      proxies.add(
          slot == 0 || !deployment.sharedProxies().isEmpty()
              ? null
              : new ProxyGroup(deployment.servers()));
      workers.add(startWorker(slot));
    }
    for (Worker worker : workers) {
      awaitReady(worker);
    }
  }

  private static void awaitReady(Worker worker) throws InterruptedException {
    if (!worker.ready.await(STARTUP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new SoakException("worker " + worker.name + " did not start");
    }
  }

  private Worker startWorker(int slot) throws IOException {
    synchronized (startLock) {
      if (closed) {
        throw new SoakException("the workers have been stopped");
      }
      Worker worker = new Worker(slot + "." + startedCount);
      startedCount++;
      worker.process =
          ChildProcesses.start(
              "worker " + worker.name, SoakWorkerCommand.class, listener(worker), stderr);
      ProxyGroup own = proxies.get(slot);
      worker.process.sendLine(
          Json.write(
              new Instruction.Init(
                  seeds.nextLong(),
                  initTemplate.topology(),
                  initTemplate.uris(),
                  own == null ? Map.of() : own.ports(),
                  initTemplate.sourceFile(),
                  initTemplate.databaseUrl(),
                  pids.get())));
      return worker;
    }
  }

  private ChildJvm.Listener listener(Worker worker) {
    return new ChildJvm.Listener() {
      @Override
      public void onLine(String line) {
        WorkerMessage message = Json.read(line, WorkerMessage.class);
        history.record(worker.name, message);
        if (message instanceof WorkerMessage.Ready || message instanceof WorkerMessage.Failed) {
          worker.ready.countDown();
        }
        if (message instanceof WorkerMessage.Done) {
          worker.done.countDown();
        }
      }

      @Override
      public void onReadFailure(String message) {
        history.record(
            worker.name, new WorkerMessage.Failed("its output can't be read: " + message));
      }

      @Override
      public void onUnexpectedEof() {
        history.record(worker.name, new WorkerMessage.Failed("it exited unexpectedly"));
        worker.ready.countDown();
        worker.done.countDown();
      }
    };
  }

  /** Returns whether the worker is currently loading under a lease. */
  boolean isLoading(int slot) {
    return history.isLoading(workers.get(slot).name);
  }

  int size() {
    return workers.size();
  }

  /** Returns the worker's own fault proxies, or null if it has none. */
  @Nullable ProxyGroup proxies(int slot) {
    return proxies.get(slot);
  }

  void pause(int slot) throws IOException {
    workers.get(slot).process().pause();
  }

  void resume(int slot) throws IOException, InterruptedException {
    workers.get(slot).process().resume();
  }

  void kill(int slot) throws InterruptedException {
    workers.get(slot).process().kill();
  }

  /** Replaces a worker and waits until the new one is ready. */
  void replace(int slot) throws IOException, InterruptedException {
    Worker worker = startWorker(slot);
    workers.set(slot, worker);
    awaitReady(worker);
  }

  /** Sends the server PIDs to the workers, which kill the servers if the coordinator dies. */
  void updateServerPids() {
    for (Worker worker : workers) {
      if (worker.process().isAlive()) {
        try {
          worker.process().sendLine(Json.write(new Instruction.UpdateServerPids(pids.get())));
        } catch (IOException e) {
          stderr.println("Worker " + worker.name + " is unreachable: " + e.getMessage());
        }
      }
    }
  }

  /** Stops the workloads and waits for each worker's calls to finish. */
  void stopCalls(long seconds) throws InterruptedException {
    for (Worker worker : workers) {
      try {
        worker.process().sendLine(Json.write(new Instruction.Stop()));
      } catch (IOException e) {
        stderr.println("Worker " + worker.name + " is unreachable: " + e.getMessage());
      }
    }
    for (Worker worker : workers) {
      if (!worker.done.await(seconds, TimeUnit.SECONDS)) {
        history.record(worker.name, new WorkerMessage.Failed("its calls did not finish"));
      }
    }
  }

  @Override
  public void close() {
    synchronized (startLock) {
      closed = true;
      List<Worker> ending = workers.stream().filter(worker -> worker.process != null).toList();
      ending.forEach(worker -> worker.process().requestExit(Json.write(new Instruction.Exit())));
      ending.forEach(worker -> worker.process().awaitExitOrKill());
      for (ProxyGroup each : proxies) {
        if (each != null) {
          each.close();
        }
      }
    }
  }

  void killAll() {
    synchronized (startLock) {
      closed = true;
      workers.forEach(worker -> worker.process().killWithoutWaiting());
    }
  }
}
