/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.coordinator;

import dev.paddock.cli.demo.measurement.Journal;
import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.DemoException;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The worker processes. They are reused across experiments, and replaced when killed. */
public final class WorkerPool implements AutoCloseable {
  private final Journal journal;
  private final PrintStream stderr;
  private final String redisUri;
  private final String prefix;
  private volatile List<Long> redisPids;
  private final List<WorkerProcess> workers = new CopyOnWriteArrayList<>();
  private final Object startLock = new Object();
  private boolean shutDown;

  public WorkerPool(
      Journal journal, PrintStream stderr, String redisUri, String prefix, List<Long> redisPids) {
    this.journal = journal;
    this.stderr = stderr;
    this.redisUri = redisUri;
    this.prefix = prefix;
    this.redisPids = redisPids;
  }

  /** Starts any missing or dead workers, waits until they are ready, and returns the new ones. */
  public List<WorkerProcess> growTo(int processes) throws IOException, InterruptedException {
    List<WorkerProcess> started = new ArrayList<>();
    for (int i = 0; i < processes; i++) {
      if (i == workers.size() || !workers.get(i).isAlive()) {
        started.add(start(i));
      }
    }
    journal.await(
        "ready signal from all new processes",
        entries ->
            entries.stream().filter(entry -> entry.message() instanceof WorkerMessage.Ready).count()
                    >= started.size()
                ? Boolean.TRUE
                : null);
    return started;
  }

  private WorkerProcess start(int number) throws IOException {
    synchronized (startLock) {
      if (shutDown) {
        throw new DemoException("the processes have been stopped");
      }
      WorkerProcess worker =
          WorkerProcess.start(
              new Instruction.Init(number, redisUri, prefix, redisPids, journal.isWatched()),
              journal,
              stderr);
      if (number == workers.size()) {
        workers.add(worker);
      } else {
        workers.set(number, worker);
      }
      return worker;
    }
  }

  void updateServerPids(List<Long> pids) {
    redisPids = pids;
    workers().stream()
        .filter(WorkerProcess::isAlive)
        .forEach(worker -> worker.send(new Instruction.UpdateServerPids(pids)));
  }

  List<WorkerProcess> workers() {
    return List.copyOf(workers);
  }

  WorkerProcess worker(int number) {
    return workers.get(number);
  }

  public void shrinkTo(int processes) {
    List<WorkerProcess> all = workers();
    if (processes < all.size()) {
      List<WorkerProcess> ending = all.subList(processes, all.size());
      ending.forEach(WorkerProcess::requestExit);
      ending.forEach(WorkerProcess::awaitExit);
      workers.removeAll(ending);
    }
  }

  public void killAllWithoutWaiting() {
    workers().forEach(WorkerProcess::killWithoutWaiting);
    workers.clear();
  }

  /** Kills all workers, waits for them to exit, and prevents new ones from starting. */
  public void killAllAndShutDown() {
    synchronized (startLock) {
      shutDown = true;
      List<WorkerProcess> ending = workers();
      killAllWithoutWaiting();
      ending.forEach(WorkerProcess::awaitExit);
    }
  }

  @Override
  public void close() {
    workers().forEach(WorkerProcess::requestExit);
    workers().forEach(WorkerProcess::awaitExit);
    workers.clear();
  }
}
