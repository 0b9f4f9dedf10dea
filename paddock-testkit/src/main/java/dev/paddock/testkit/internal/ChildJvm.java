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
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Another JVM on this one's class path, which exchanges lines on its standard input and output. It
 * can be killed, paused and resumed. This class is thread-safe, except that one thread has to call
 * {@link #pause()} and {@link #resume()} in turn.
 */
@NullMarked
public final class ChildJvm {
  private static final long FAREWELL_SECONDS = 5;

  /** Receives the standard output of a process, on one thread. */
  public interface Listener {
    /** The process has printed a line. */
    void line(String line);

    /** The output can't be read, or {@link #line} has thrown. No more lines follow. */
    void garbled(String message);

    /** The process has ended unexpectedly. */
    void gone();
  }

  private final String name;
  private final Process process;
  private final BufferedWriter input;
  private final AtomicBoolean expectedToEnd = new AtomicBoolean();
  private @Nullable Process pause;

  private ChildJvm(String name, Process process) {
    this.name = name;
    this.process = process;
    this.input = process.outputWriter(UTF_8);
  }

  /** Prepares a JVM that runs a main class. */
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
   * Starts a process. The caller redirects its standard error, or calls {@link #forwardErrors}.
   *
   * @param name its name in messages, such as {@code "process 3"}
   * @throws IOException if it can't be started
   */
  public static ChildJvm start(String name, ProcessBuilder builder, Listener listener)
      throws IOException {
    ChildJvm child = new ChildJvm(name, builder.start());
    inBackground(name, () -> child.listen(listener));
    return child;
  }

  /**
   * Copies its standard error in the background.
   *
   * @param stop is asked before each burst of lines, and ends the copying if it returns true
   */
  public void forwardErrors(PrintStream target, BooleanSupplier stop) {
    inBackground(name + " errors", () -> copyErrors(target, stop));
  }

  private static void inBackground(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
  }

  private void listen(Listener listener) {
    try (BufferedReader reader = process.inputReader(UTF_8)) {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        listener.line(line);
      }
    } catch (IOException | RuntimeException e) {
      if (!expectedToEnd.get()) {
        listener.garbled(String.valueOf(e.getMessage()));
      }
    }
    if (!expectedToEnd.get()) {
      listener.gone();
    }
  }

  private void copyErrors(PrintStream target, BooleanSupplier stop) {
    try (BufferedReader reader = process.errorReader(UTF_8)) {
      boolean goesOn = false;
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        if (!goesOn && stop.getAsBoolean()) {
          return;
        }
        target.println(line);
        goesOn = reader.ready();
      }
    } catch (IOException e) {
      if (!expectedToEnd.get()) {
        target.println("Cannot read the output of " + name + ": " + e.getMessage());
      }
    }
  }

  /** Returns its process id. */
  public long pid() {
    return process.pid();
  }

  /** Returns whether it is running or paused. */
  public boolean isAlive() {
    return process.isAlive();
  }

  /** Writes a line to its standard input. */
  public void say(String line) throws IOException {
    input.write(line);
    input.newLine();
    input.flush();
  }

  /**
   * Kills it, as the machine's out-of-memory killer would (SIGKILL).
   *
   * @throws InterruptedException if the thread was interrupted
   */
  public void kill() throws InterruptedException {
    expectedToEnd.set(true);
    process.destroyForcibly().waitFor();
  }

  /**
   * Stops it, as a long garbage collection or a moved virtual machine would (SIGSTOP).
   *
   * @throws IOException if that can't be done
   */
  public void pause() throws IOException {
    // The helper goes on when its input ends, so also when this process dies: a stopped process
    // could not notice that itself.
    Process helper =
        new ProcessBuilder(
                "/bin/sh",
                "-c",
                "kill -STOP \"$1\" && echo stopped; read -r line; kill -CONT \"$1\"",
                "pause",
                Long.toString(process.pid()))
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    pause = helper;
    String said = helper.inputReader(UTF_8).readLine();
    if (!"stopped".equals(said)) {
      throw new IOException(name + " could not be stopped");
    }
  }

  /**
   * Lets it go on after {@link #pause()} (SIGCONT).
   *
   * @throws IOException if that can't be done
   * @throws InterruptedException if the thread was interrupted
   */
  public void resume() throws IOException, InterruptedException {
    Process helper = pause;
    if (helper != null) {
      pause = null;
      helper.getOutputStream().close();
      helper.waitFor();
    }
  }

  /**
   * Asks it to end.
   *
   * @param farewell the last line of its input
   */
  public void sayGoodbye(String farewell) {
    expectedToEnd.set(true);
    try {
      resume();
      if (process.isAlive()) {
        say(farewell);
        input.close();
      }
    } catch (IOException e) {
      process.destroyForcibly();
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for its end, and kills it if that takes too long. */
  public void awaitEnd() {
    try {
      if (!process.waitFor(FAREWELL_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly().waitFor();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  /** Ends it without delay. */
  public void destroy() {
    expectedToEnd.set(true);
    process.destroyForcibly();
  }
}
