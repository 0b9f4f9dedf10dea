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
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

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

  /** Returns the numbers below {@code processes} that have no living worker, in order. */
  public List<Integer> missing(int processes) {
    return IntStream.range(0, processes)
        .filter(i -> i >= workers.size() || !workers.get(i).isAlive())
        .boxed()
        .toList();
  }

  /** Starts the {@link #missing} workers, and waits until they are ready. */
  public void startAll(List<Integer> numbers) throws IOException, InterruptedException {
    for (int number : numbers) {
      start(number);
    }
    journal.await(
        "ready signal from all new processes",
        entries ->
            entries.stream().filter(entry -> entry.message() instanceof WorkerMessage.Ready).count()
                    >= numbers.size()
                ? Boolean.TRUE
                : null);
  }

  private void start(int number) throws IOException {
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
