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
 * What a process is told by the one that started it: a line of JSON each. They are read by a thread
 * of their own from the start, because their end has to be noticed while this process connects, or
 * is at something else that takes its time: whoever started it is gone then without a farewell. Its
 * servers are killed, and this process ends at once. Thread-safe.
 *
 * @param <T> the type of all that is told
 */
public final class Instructions<T> {
  private final BlockingQueue<T> told = new LinkedBlockingQueue<>();
  private final Class<T> type;
  private final Predicate<? super T> farewell;
  private final Function<? super T, @Nullable List<Long>> servers;

  private Instructions(
      Class<T> type,
      Predicate<? super T> farewell,
      Function<? super T, @Nullable List<Long>> servers) {
    this.type = type;
    this.farewell = farewell;
    this.servers = servers;
  }

  /**
   * Begins to listen.
   *
   * @param <T> the type of all that is told
   * @param input where it is told
   * @param type the type of all that is told
   * @param farewell tells the last instruction, after which the input may end
   * @param servers returns the ids of the processes that an instruction says are to be killed if
   *     the input ends too soon; null if it does not say
   * @return what is told
   */
  public static <T> Instructions<T> hear(
      InputStream input,
      Class<T> type,
      Predicate<? super T> farewell,
      Function<? super T, @Nullable List<Long>> servers) {
    Instructions<T> instructions = new Instructions<>(type, farewell, servers);
    Thread thread = new Thread(() -> instructions.listen(input), "instructions");
    thread.setDaemon(true);
    thread.start();
    return instructions;
  }

  private void listen(InputStream input) {
    List<Long> pids = List.of();
    BufferedReader reader = new BufferedReader(new InputStreamReader(input, UTF_8));
    try {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        T next = Json.read(line, type);
        List<Long> named = servers.apply(next);
        pids = named == null ? pids : named;
        told.add(next);
        if (farewell.test(next)) {
          return;
        }
      }
    } catch (IOException | RuntimeException e) {
      System.err.println("Cannot read instructions from the parent process: " + e);
    }
    pids.forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
    Runtime.getRuntime().halt(1);
  }

  /**
   * Waits for the next instruction.
   *
   * @return the instruction; after the farewell there is none
   * @throws InterruptedException if the thread was interrupted
   */
  public T next() throws InterruptedException {
    return told.take();
  }
}
