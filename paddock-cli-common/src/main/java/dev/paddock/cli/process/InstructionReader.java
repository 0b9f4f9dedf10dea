/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads instructions from the parent process, one line of JSON each. Thread-safe.
 *
 * <p>If the input ends before the final instruction, the parent has died. This process then kills
 * the parent's servers and halts. A dedicated thread reads the input, so that this works even while
 * the main thread is busy.
 */
public final class InstructionReader<T> {
  private final BlockingQueue<T> queue = new LinkedBlockingQueue<>();
  private final Class<T> type;
  private final Predicate<? super T> isLast;
  private final Function<? super T, @Nullable List<Long>> serverPids;

  private InstructionReader(
      Class<T> type,
      Predicate<? super T> isLast,
      Function<? super T, @Nullable List<Long>> serverPids) {
    this.type = type;
    this.isLast = isLast;
    this.serverPids = serverPids;
  }

  /**
   * Starts the reader thread.
   *
   * @param isLast recognizes the final instruction, after which the input may end
   * @param serverPids extracts the process IDs to kill if the parent dies, or returns null if the
   *     instruction does not change them
   */
  public static <T> InstructionReader<T> start(
      InputStream input,
      Class<T> type,
      Predicate<? super T> isLast,
      Function<? super T, @Nullable List<Long>> serverPids) {
    InstructionReader<T> instructions = new InstructionReader<>(type, isLast, serverPids);
    Thread thread = new Thread(() -> instructions.readLoop(input), "instructions");
    thread.setDaemon(true);
    thread.start();
    return instructions;
  }

  private void readLoop(InputStream input) {
    List<Long> pids = List.of();
    BufferedReader reader = new BufferedReader(new InputStreamReader(input, UTF_8));
    try {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        T next = Json.read(line, type);
        List<Long> named = serverPids.apply(next);
        pids = named == null ? pids : named;
        queue.add(next);
        if (isLast.test(next)) {
          return;
        }
      }
    } catch (IOException | RuntimeException e) {
      System.err.println("Cannot read instructions from the parent process: " + e);
    }
    pids.forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
    Runtime.getRuntime().halt(1);
  }

  /** Waits for the next instruction. Must not be called after the final one. */
  public T next() throws InterruptedException {
    return queue.take();
  }
}
