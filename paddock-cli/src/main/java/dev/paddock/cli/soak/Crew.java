/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import dev.paddock.cli.process.Json;
import dev.paddock.cli.process.Subcommands;
import dev.paddock.testkit.internal.ChildJvm;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The worker processes. The first connects to Redis directly, and each of the others has its own
 * fault proxies. With Redlock, all workers share one proxy per server instead.
 */
final class Crew implements AutoCloseable {
  private static final long READY_SECONDS = 60;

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

  private final ReentrantLock starting = new ReentrantLock();
  private final List<Worker> workers = new ArrayList<>();
  private final List<@Nullable Links> links = new ArrayList<>();
  private final History history;
  private final PrintStream complaints;
  private final SplittableRandom seeds;
  private final Told.Hello hello;
  private final Supplier<List<Long>> pids;
  private boolean closed;
  private int started;

  /**
   * Creates an empty pool.
   *
   * @param complaints receives the workers' standard error
   * @param hello the template for each worker's first instruction; the seed, proxies and PIDs are
   *     replaced
   * @param pids supplies the current server PIDs
   */
  Crew(
      History history,
      PrintStream complaints,
      SplittableRandom seeds,
      Told.Hello hello,
      Supplier<List<Long>> pids) {
    this.history = history;
    this.complaints = complaints;
    this.seeds = seeds;
    this.hello = hello;
    this.pids = pids;
  }

  /** Starts the workers and waits until they are ready. */
  void start(int size, Field field) throws IOException, InterruptedException {
    for (int slot = 0; slot < size; slot++) {
      links.add(slot == 0 || !field.sharedLinks().isEmpty() ? null : new Links(field.servers()));
      workers.add(begin(slot));
    }
    for (Worker worker : workers) {
      awaitReady(worker);
    }
  }

  private static void awaitReady(Worker worker) throws InterruptedException {
    if (!worker.ready.await(READY_SECONDS, TimeUnit.SECONDS)) {
      throw new SoakException("worker " + worker.name + " did not start");
    }
  }

  private Worker begin(int slot) throws IOException {
    starting.lock();
    try {
      if (closed) {
        throw new SoakException("the workers have been stopped");
      }
      Worker worker = new Worker(slot + "." + started);
      started++;
      worker.process =
          Subcommands.start("worker " + worker.name, "soak-worker", listener(worker), complaints);
      Links own = links.get(slot);
      worker.process.say(
          Json.write(
              new Told.Hello(
                  seeds.nextLong(),
                  hello.topology(),
                  hello.uris(),
                  own == null ? Map.of() : own.ports(),
                  hello.sourceFile(),
                  hello.databaseUrl(),
                  pids.get())));
      return worker;
    } finally {
      starting.unlock();
    }
  }

  private ChildJvm.Listener listener(Worker worker) {
    return new ChildJvm.Listener() {
      @Override
      public void line(String line) {
        Said said = Json.read(line, Said.class);
        history.take(worker.name, said);
        if (said instanceof Said.Ready || said instanceof Said.Trouble) {
          worker.ready.countDown();
        }
        if (said instanceof Said.Done) {
          worker.done.countDown();
        }
      }

      @Override
      public void garbled(String message) {
        history.take(worker.name, new Said.Trouble("its output can't be read: " + message));
      }

      @Override
      public void gone() {
        history.take(worker.name, new Said.Trouble("it exited unexpectedly"));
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
  @Nullable Links links(int slot) {
    return links.get(slot);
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
    Worker worker = begin(slot);
    workers.set(slot, worker);
    awaitReady(worker);
  }

  /** Sends the workers the current server PIDs, which they kill if the coordinator dies. */
  void serversAre(List<Long> now) {
    for (Worker worker : workers) {
      if (worker.process().isAlive()) {
        try {
          worker.process().say(Json.write(new Told.Outlive(now)));
        } catch (IOException e) {
          complaints.println("Worker " + worker.name + " is unreachable: " + e.getMessage());
        }
      }
    }
  }

  /** Stops the workloads and waits for each worker's calls to finish. */
  void stopCalls(long seconds) throws InterruptedException {
    for (Worker worker : workers) {
      try {
        worker.process().say(Json.write(new Told.Stop()));
      } catch (IOException e) {
        complaints.println("Worker " + worker.name + " is unreachable: " + e.getMessage());
      }
    }
    for (Worker worker : workers) {
      if (!worker.done.await(seconds, TimeUnit.SECONDS)) {
        history.take(worker.name, new Said.Trouble("its calls did not finish"));
      }
    }
  }

  @Override
  public void close() {
    starting.lock();
    try {
      closed = true;
      List<Worker> ending = workers.stream().filter(worker -> worker.process != null).toList();
      ending.forEach(worker -> worker.process().sayGoodbye(Json.write(new Told.Bye())));
      ending.forEach(worker -> worker.process().awaitEnd());
      for (Links each : links) {
        if (each != null) {
          each.close();
        }
      }
    } finally {
      starting.unlock();
    }
  }

  /** Kills all workers immediately. */
  void destroy() {
    starting.lock();
    try {
      closed = true;
      workers.forEach(worker -> worker.process().destroy());
    } finally {
      starting.unlock();
    }
  }
}
