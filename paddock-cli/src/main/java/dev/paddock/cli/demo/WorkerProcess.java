/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.cli.process.Json;
import dev.paddock.cli.process.Subcommands;
import dev.paddock.testkit.internal.ChildJvm;
import dev.paddock.testkit.internal.WallClock;
import java.io.IOException;
import java.io.PrintStream;

/** The coordinator's handle on a worker process. */
final class WorkerProcess {
  private final int number;
  private final Journal journal;
  private final ChildJvm process;

  private WorkerProcess(int number, Journal journal, ChildJvm process) {
    this.number = number;
    this.journal = journal;
    this.process = process;
  }

  /** Starts a worker JVM without waiting for it to be ready. */
  static WorkerProcess start(Order.Hello hello, Journal journal, PrintStream complaints)
      throws IOException {
    int number = hello.process();
    ChildJvm process =
        Subcommands.start(
            "process " + number,
            "worker",
            new ChildJvm.Listener() {
              @Override
              public void line(String line) {
                journal.add(number, Json.read(line, Report.class));
              }

              @Override
              public void garbled(String message) {
                journal.add(number, new Report.Trouble("its reports can't be read: " + message));
              }

              @Override
              public void gone() {
                journal.add(number, new Report.Gone());
              }
            },
            complaints);
    WorkerProcess worker = new WorkerProcess(number, journal, process);
    worker.send(hello);
    return worker;
  }

  int number() {
    return number;
  }

  boolean isAlive() {
    return process.isAlive();
  }

  void send(Order order) {
    try {
      process.say(Json.write(order));
    } catch (IOException e) {
      throw new DemoException("cannot send to process " + number + ": " + e.getMessage(), e);
    }
  }

  void kill() throws InterruptedException {
    long atMicros = WallClock.micros();
    process.kill();
    journal.mark(number, "", "Killed", atMicros, "SIGKILL");
  }

  void pause() throws IOException {
    process.pause();
    journal.mark(number, "", "Paused", "SIGSTOP");
  }

  void resume() throws IOException, InterruptedException {
    journal.mark(number, "", "Resumed", "SIGCONT");
    process.resume();
  }

  void sayGoodbye() {
    process.sayGoodbye(Json.write(new Order.Bye()));
  }

  /** Waits for the worker to exit, and kills it if that takes too long. */
  void awaitEnd() {
    process.awaitEnd();
  }

  /** Kills the worker without waiting for it. */
  void destroy() {
    process.destroy();
  }
}
