/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A child JVM with the same class path, which communicates in lines on its standard streams. It can
 * be killed, paused and resumed. This class is thread-safe, except that calls to {@link #pause()}
 * and {@link #resume()} must alternate on one thread.
 */
public final class ChildJvm {
  private static final long EXIT_TIMEOUT_SECONDS = 5;

  /** Receives the standard output of a process, on one thread. */
  public interface Listener {
    void onLine(String line);

    /** Called if reading fails or {@link #onLine} throws, unless the process was told to exit. */
    void onReadFailure(String message);

    /** Called when no more lines will follow, unless the process was told to exit. */
    void onUnexpectedEof();
  }

  private final String name;
  private final Process process;
  private final BufferedWriter stdin;
  private final AtomicBoolean exitRequested = new AtomicBoolean();
  private @Nullable Process pausingShell;

  private ChildJvm(String name, Process process) {
    this.name = name;
    this.process = process;
    this.stdin = process.outputWriter(UTF_8);
  }

  public static ProcessBuilder builder(
      List<String> jvmOptions, String mainClass, String... arguments) {
    List<String> words = new ArrayList<>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    words.addAll(jvmOptions);
    words.addAll(List.of("-cp", System.getProperty("java.class.path"), mainClass));
    words.addAll(List.of(arguments));
    return new ProcessBuilder(words);
  }

  /**
   * Starts a process. The caller must redirect its standard error or call {@link #forwardStderr}.
   *
   * @param name its name in messages, such as {@code "process 3"}
   */
  public static ChildJvm start(String name, ProcessBuilder builder, Listener listener)
      throws IOException {
    ChildJvm child = new ChildJvm(name, builder.start());
    startDaemon(name, () -> child.readOutput(listener));
    return child;
  }

  /**
   * Copies the child's standard error to {@code target} in the background, until {@code stop}
   * returns true. That condition is checked before each burst of lines.
   */
  public void forwardStderr(PrintStream target, BooleanSupplier stop) {
    startDaemon(name + " errors", () -> copyStderr(target, stop));
  }

  private static void startDaemon(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
  }

  private void readOutput(Listener listener) {
    try (BufferedReader reader = process.inputReader(UTF_8)) {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        listener.onLine(line);
      }
    } catch (IOException | RuntimeException e) {
      if (!exitRequested.get()) {
        listener.onReadFailure(String.valueOf(e.getMessage()));
      }
    }
    if (!exitRequested.get()) {
      listener.onUnexpectedEof();
    }
  }

  private void copyStderr(PrintStream target, BooleanSupplier stop) {
    try (BufferedReader reader = process.errorReader(UTF_8)) {
      boolean inBurst = false;
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        if (!inBurst && stop.getAsBoolean()) {
          return;
        }
        target.println(line);
        inBurst = reader.ready();
      }
    } catch (IOException e) {
      if (!exitRequested.get()) {
        target.println("Cannot read the output of " + name + ": " + e.getMessage());
      }
    }
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  public void sendLine(String line) throws IOException {
    stdin.write(line);
    stdin.newLine();
    stdin.flush();
  }

  /** Kills the process (SIGKILL) and waits for it to exit. */
  public void kill() throws InterruptedException {
    exitRequested.set(true);
    process.destroyForcibly().waitFor();
  }

  /** Suspends the process (SIGSTOP), to simulate a long GC pause or a VM migration. */
  public void pause() throws IOException {
    // The shell sends SIGCONT when its input closes. If this JVM dies, the child therefore resumes.
    Process helper =
        new ProcessBuilder(
                "/bin/sh",
                "-c",
                "kill -STOP \"$1\" && echo stopped; read -r line; kill -CONT \"$1\"",
                "pause",
                Long.toString(process.pid()))
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    pausingShell = helper;
    String reply = helper.inputReader(UTF_8).readLine();
    if (!"stopped".equals(reply)) {
      throw new IOException(name + " could not be stopped");
    }
  }

  public void resume() throws IOException, InterruptedException {
    Process helper = pausingShell;
    if (helper != null) {
      pausingShell = null;
      helper.getOutputStream().close();
      helper.waitFor();
    }
  }

  public void requestExit(String lastLine) {
    exitRequested.set(true);
    try {
      resume();
      if (process.isAlive()) {
        sendLine(lastLine);
        stdin.close();
      }
    } catch (IOException e) {
      process.destroyForcibly();
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  public void awaitExitOrKill() {
    try {
      if (!process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly().waitFor();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  public void killWithoutWaiting() {
    exitRequested.set(true);
    process.destroyForcibly();
  }
}
