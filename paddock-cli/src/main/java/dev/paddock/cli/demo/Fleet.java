/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;

/** The worker processes. They are reused across experiments, and replaced when killed. */
final class Fleet implements AutoCloseable {
  private final Journal journal;
  private final PrintStream complaints;
  private final String redisUri;
  private final String prefix;
  private volatile List<Long> redisPids;
  private final List<WorkerProcess> workers = new CopyOnWriteArrayList<>();
  private final ReentrantLock starting = new ReentrantLock();
  private boolean killed;

  Fleet(
      Journal journal,
      PrintStream complaints,
      String redisUri,
      String prefix,
      List<Long> redisPids) {
    this.journal = journal;
    this.complaints = complaints;
    this.redisUri = redisUri;
    this.prefix = prefix;
    this.redisPids = redisPids;
  }

  /**
   * Starts workers until {@code processes} are alive, waits until they are ready, and returns the
   * new ones.
   */
  List<WorkerProcess> fill(int processes) throws IOException, InterruptedException {
    List<WorkerProcess> started = new ArrayList<>();
    for (int i = 0; i < processes; i++) {
      if (i == workers.size() || !workers.get(i).isAlive()) {
        started.add(start(i));
      }
    }
    journal.await(
        "ready signal from all new processes",
        entries ->
            entries.stream().filter(entry -> entry.report() instanceof Report.Ready).count()
                    >= started.size()
                ? Boolean.TRUE
                : null);
    return started;
  }

  private WorkerProcess start(int number) throws IOException {
    starting.lock();
    try {
      if (killed) {
        throw new DemoException("the processes have been stopped");
      }
      WorkerProcess worker =
          WorkerProcess.start(
              new Order.Hello(number, redisUri, prefix, redisPids, journal.isWatched()),
              journal,
              complaints);
      if (number == workers.size()) {
        workers.add(worker);
      } else {
        workers.set(number, worker);
      }
      return worker;
    } finally {
      starting.unlock();
    }
  }

  /** Sends the workers the current server PIDs, which they kill if the coordinator dies. */
  void serversAre(List<Long> pids) {
    redisPids = pids;
    workers().stream()
        .filter(WorkerProcess::isAlive)
        .forEach(worker -> worker.send(new Order.Outlive(pids)));
  }

  List<WorkerProcess> workers() {
    return List.copyOf(workers);
  }

  WorkerProcess worker(int number) {
    return workers.get(number);
  }

  /** Stops workers until at most {@code processes} remain. */
  void shrink(int processes) {
    List<WorkerProcess> all = workers();
    if (processes < all.size()) {
      List<WorkerProcess> ending = all.subList(processes, all.size());
      ending.forEach(WorkerProcess::sayGoodbye);
      ending.forEach(WorkerProcess::awaitEnd);
      workers.removeAll(ending);
    }
  }

  /** Kills all workers without waiting for them. */
  void destroy() {
    workers().forEach(WorkerProcess::destroy);
    workers.clear();
  }

  /** Kills all workers, waits for them to exit, and prevents new ones from starting. */
  void kill() {
    starting.lock();
    try {
      killed = true;
      List<WorkerProcess> ending = workers();
      destroy();
      ending.forEach(WorkerProcess::awaitEnd);
    } finally {
      starting.unlock();
    }
  }

  @Override
  public void close() {
    workers().forEach(WorkerProcess::sayGoodbye);
    workers().forEach(WorkerProcess::awaitEnd);
    workers.clear();
  }
}
