/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The coordinator's handle on one round of reads across the workers. */
final class Round {
  private final long id;
  private final Journal journal;
  private final Fleet fleet;
  private final long startAtMicros;
  private final Set<Integer> processes;

  Round(long id, Journal journal, Fleet fleet, long startAtMicros, Set<Integer> processes) {
    this.id = id;
    this.journal = journal;
    this.fleet = fleet;
    this.startAtMicros = startAtMicros;
    this.processes = new HashSet<>(processes);
  }

  /** Returns the scheduled start of the reads, in epoch microseconds. */
  long startAtMicros() {
    return startAtMicros;
  }

  /** Stops waiting for results from a killed process. */
  void without(int process) {
    processes.remove(process);
  }

  /** Stops the callers after their current read. */
  void stop() {
    processes.forEach(process -> fleet.worker(process).send(new Order.Stop(id)));
  }

  void awaitAllAsked() throws InterruptedException {
    journal.await(
        "request from each caller",
        entries ->
            entries.stream()
                        .filter(e -> e.report() instanceof Report.AllAsked a && a.round() == id)
                        .count()
                    >= processes.size()
                ? Boolean.TRUE
                : null);
  }

  /** Returns whether all callers have finished. */
  boolean isOver() {
    return answered(journal.entries()) != null;
  }

  private @Nullable List<Report.Answered> answered(List<Journal.Entry> entries) {
    List<Report.Answered> found = new ArrayList<>();
    for (Journal.Entry entry : entries) {
      if (entry.report() instanceof Report.Answered answered
          && answered.round() == id
          && processes.contains(entry.process())) {
        found.add(answered);
      }
    }
    return found.size() < processes.size() ? null : found;
  }

  /** Waits until all callers have finished, and merges their results. */
  Result await() throws InterruptedException {
    List<Report.Answer> answers = new ArrayList<>();
    Map<String, Long> events = new TreeMap<>();
    long stall = 0;
    for (Report.Answered answered :
        journal.awaitBesidesLoads("answer for each caller", this::answered)) {
      answers.addAll(answered.answers());
      answered.events().forEach((name, count) -> events.merge(name, count, Long::sum));
      stall = Math.max(stall, answered.longestStallMillis());
    }
    return new Result(answers, events, stall);
  }

  /** The merged {@link Report.Answered} messages of all workers. */
  record Result(List<Report.Answer> answers, Map<String, Long> events, long longestStallMillis) {}
}
