/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.coordinator;

import dev.paddock.cli.demo.measurement.Journal;
import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The coordinator's handle on one round of reads across the workers. */
public final class Round {
  private final long id;
  private final Journal journal;
  private final WorkerPool pool;
  private final long startAtMicros;
  private final Set<Integer> processes;

  Round(long id, Journal journal, WorkerPool pool, long startAtMicros, Set<Integer> processes) {
    this.id = id;
    this.journal = journal;
    this.pool = pool;
    this.startAtMicros = startAtMicros;
    this.processes = new HashSet<>(processes);
  }

  /** Returns the scheduled start of the reads, in epoch microseconds. */
  public long startAtMicros() {
    return startAtMicros;
  }

  /** Stops waiting for results from a killed process. */
  public void excludeProcess(int process) {
    processes.remove(process);
  }

  /** Stops the callers after their current read. */
  public void stop() {
    processes.forEach(process -> pool.worker(process).send(new Instruction.StopRound(id)));
  }

  public void awaitReadsStarted() throws InterruptedException {
    journal.await(
        "request from each caller",
        entries ->
            entries.stream()
                        .filter(e ->
                            e.message() instanceof WorkerMessage.ReadsStarted a && a.round() == id)
                        .count()
                    >= processes.size()
                ? Boolean.TRUE
                : null);
  }

  public boolean isOver() {
    return resultsIfComplete(journal.entries()) != null;
  }

  private @Nullable List<WorkerMessage.RoundEnded> resultsIfComplete(List<Journal.Entry> entries) {
    List<WorkerMessage.RoundEnded> found = new ArrayList<>();
    for (Journal.Entry entry : entries) {
      if (entry.message() instanceof WorkerMessage.RoundEnded answered
          && answered.round() == id
          && processes.contains(entry.process())) {
        found.add(answered);
      }
    }
    return found.size() < processes.size() ? null : found;
  }

  /** Waits until all callers have finished, and merges their results. */
  public Result await() throws InterruptedException {
    List<WorkerMessage.ReadResult> readResults = new ArrayList<>();
    Map<String, Long> events = new TreeMap<>();
    long stall = 0;
    for (WorkerMessage.RoundEnded answered :
        journal.awaitIgnoringLoads("answer for each caller", this::resultsIfComplete)) {
      readResults.addAll(answered.readResults());
      answered.events().forEach((name, count) -> events.merge(name, count, Long::sum));
      stall = Math.max(stall, answered.longestStallMillis());
    }
    return new Result(readResults, events, stall);
  }

  /** The merged {@link WorkerMessage.RoundEnded} messages of all workers. */
  public record Result(
      List<WorkerMessage.ReadResult> readResults,
      Map<String, Long> eventCounts,
      long longestStallMillis) {}
}
