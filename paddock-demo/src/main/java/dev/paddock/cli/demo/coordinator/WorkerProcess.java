/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.coordinator;

import dev.paddock.cli.demo.measurement.Journal;
import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.cli.demo.worker.WorkerCommand;
import dev.paddock.cli.process.ChildProcesses;
import dev.paddock.cli.process.Json;
import dev.paddock.testkit.internal.ChildJvm;
import dev.paddock.testkit.internal.WallClock;
import java.io.IOException;
import java.io.PrintStream;

/** The coordinator's handle on a worker process. */
public final class WorkerProcess {
  private final int number;
  private final Journal journal;
  private final ChildJvm process;

  private WorkerProcess(int number, Journal journal, ChildJvm process) {
    this.number = number;
    this.journal = journal;
    this.process = process;
  }

  /** Starts a worker JVM without waiting for it to be ready. */
  static WorkerProcess start(Instruction.Init init, Journal journal, PrintStream stderr)
      throws IOException {
    int number = init.process();
    ChildJvm process =
        ChildProcesses.start(
            "process " + number,
            WorkerCommand.class,
            new ChildJvm.Listener() {
              @Override
              public void onLine(String line) {
                journal.add(number, Json.read(line, WorkerMessage.class));
              }

              @Override
              public void onReadFailure(String message) {
                journal.add(
                    number, new WorkerMessage.Failed("its reports can't be read: " + message));
              }

              @Override
              public void onUnexpectedEof() {
                journal.add(number, new WorkerMessage.Exited());
              }
            },
            stderr);
    WorkerProcess worker = new WorkerProcess(number, journal, process);
    worker.send(init);
    return worker;
  }

  int number() {
    return number;
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  public void send(Instruction instruction) {
    try {
      process.sendLine(Json.write(instruction));
    } catch (IOException e) {
      throw new DemoException("cannot send to process " + number + ": " + e.getMessage(), e);
    }
  }

  public void kill() throws InterruptedException {
    long atMicros = WallClock.nowMicros();
    process.kill();
    journal.addToTimeline(number, "", "Killed", atMicros, "SIGKILL");
  }

  public void pause() throws IOException {
    process.pause();
    journal.addToTimeline(number, "", "Paused", "SIGSTOP");
  }

  public void resume() throws IOException, InterruptedException {
    journal.addToTimeline(number, "", "Resumed", "SIGCONT");
    process.resume();
  }

  void requestExit() {
    process.requestExit(Json.write(new Instruction.Exit()));
  }

  /** Waits for the worker to exit, and kills it if that takes too long. */
  void awaitExit() {
    process.awaitExitOrKill();
  }

  void killWithoutWaiting() {
    process.killWithoutWaiting();
  }
}
