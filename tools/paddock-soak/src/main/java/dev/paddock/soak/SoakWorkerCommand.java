/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.LeaseLock;
import dev.paddock.Paddock;
import dev.paddock.cli.common.Logging;
import dev.paddock.cli.process.InstructionReader;
import dev.paddock.cli.process.Json;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** A soak test worker. It exits when its input ends, so it cannot outlive the coordinator. */
@Command(name = "soak-worker")
public final class SoakWorkerCommand implements Callable<Integer> {
  private static final long FLUSH_MILLIS = 200;
  private static final long STOP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final Object outputLock = new Object();
  private final PrintStream output = System.out;
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final Counters counts = new Counters();
  private final List<Thread> threads = new ArrayList<>();
  private @Nullable CacheWorkload cacheWorkload;

  public static void main(String[] args) {
    Logging.configure();
    System.exit(new CommandLine(new SoakWorkerCommand()).execute(args));
  }

  @Override
  public Integer call() throws InterruptedException {
    // Keep other output out of the JSON stream.
    System.setOut(System.err);
    InstructionReader<Instruction> input =
        InstructionReader.start(
            System.in,
            Instruction.class,
            instruction -> instruction instanceof Instruction.Exit,
            SoakWorkerCommand::serverPids);
    Instruction first = input.next();
    if (first instanceof Instruction.ConfigureWriter write) {
      new OutboxWriter(write, output).run(input);
      return 0;
    }
    Instruction.Init init = (Instruction.Init) first;
    Deque<AutoCloseable> open = new ArrayDeque<>();
    try {
      startWorkloads(init, open);
      send(new WorkerMessage.Ready());
      for (Instruction instruction = input.next();
          !(instruction instanceof Instruction.Exit);
          instruction = input.next()) {
        if (instruction instanceof Instruction.Stop) {
          daemon("stop", this::stop).start();
        }
      }
    } catch (RuntimeException e) {
      send(new WorkerMessage.Failed(e.toString()));
    }
    Thread closing = daemon("close", () -> open.forEach(SoakWorkerCommand::closeQuietly));
    closing.start();
    try {
      closing.join(TimeUnit.SECONDS.toMillis(2));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return 0;
  }

  private void startWorkloads(Instruction.Init init, Deque<AutoCloseable> open) {
    SplittableRandom seeds = new SplittableRandom(init.seed());
    Connections connections = new Connections(init);
    open.push(connections);
    List<Runnable> tasks = new ArrayList<>();
    tasks.add(new Heartbeat(this::send));
    if (init.sourceFile() != null) {
      CacheWorkload calls =
          new CacheWorkload(
              this::send, counts, SourceOfTruth.open(Path.of(init.sourceFile())), stopping);
      cacheWorkload = calls;
      Paddock paddock = connections.newPaddock(calls::onEvent);
      open.push(paddock);
      tasks.addAll(calls.tasks(paddock, seeds));
      tasks.add(() -> flushUntilStopped(calls));
    }
    if (init.databaseUrl() != null) {
      RegisterWorkload registers =
          new RegisterWorkload(this::send, counts, init.databaseUrl(), stopping);
      LeaseLock lock = connections.newLeaseLock(registers::onEvent);
      open.push(lock);
      tasks.addAll(registers.tasks(lock, seeds));
    }
    for (Runnable task : tasks) {
      threads.add(daemon("soak", () -> run(task)));
    }
    threads.forEach(Thread::start);
  }

  private static Thread daemon(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  private void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      send(
          new WorkerMessage.Failed(
              e + (e.getStackTrace().length > 0 ? " " + e.getStackTrace()[0] : "")));
    }
  }

  private void flushUntilStopped(CacheWorkload calls) {
    while (!stopping.get()) {
      CacheWorkload.pause(FLUSH_MILLIS);
      calls.flush();
    }
  }

  private void stop() {
    stopping.set(true);
    long start = System.nanoTime();
    // Skip the first thread, the heartbeat, which keeps running.
    for (Thread thread : threads.subList(1, threads.size())) {
      long left = STOP_TIMEOUT_NANOS - (System.nanoTime() - start);
      try {
        thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(left)));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      if (thread.isAlive()) {
        send(new WorkerMessage.Failed("a call did not finish"));
        break;
      }
    }
    if (cacheWorkload != null) {
      cacheWorkload.flush();
    }
    send(new WorkerMessage.Done(counts.snapshot()));
  }

  private static void closeQuietly(AutoCloseable each) {
    try {
      each.close();
    } catch (Exception e) {
      // Ignore the failure, because the process is about to exit.
      return;
    }
  }

  private static @Nullable List<Long> serverPids(Instruction instruction) {
    if (instruction instanceof Instruction.ConfigureWriter write) {
      return write.pids();
    }
    return instruction instanceof Instruction.Init init
        ? init.pids()
        : instruction instanceof Instruction.UpdateServerPids update ? update.pids() : null;
  }

  private void send(WorkerMessage message) {
    String line = Json.write(message);
    synchronized (outputLock) {
      output.println(line);
      output.flush();
    }
  }
}
