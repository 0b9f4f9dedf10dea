/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import dev.paddock.Lease;
import dev.paddock.internal.lock.JobRecordStore.Reply;
import dev.paddock.internal.lock.JobStore;
import dev.paddock.internal.lock.job.JobRecord.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes one job's record, and adds this process's runs to it. Every write replaces only
 * the text that it was based on, so writes may be late, repeated or concurrent. Thread-safe.
 */
final class JobRecorder {
  private static final Duration KEPT_AFTER_NEXT_TICK = Duration.ofDays(35);
  private static final int MAX_ENDED_RUNS = 8;
  private static final int MAX_ATTEMPTS = 5;

  /** The store's reply, and its record. That is a new one if the text is missing or damaged. */
  record Stored(Reply reply, JobRecord record, boolean exists) {
    boolean isWitnessed() {
      return record.isWitnessedOn(reply.server());
    }
  }

  private final CronJob job;
  private final JobStore store;
  private final String name;
  private final List<JobRun> runs = new CopyOnWriteArrayList<>();
  private volatile Reply last = new Reply("", "");

  JobRecorder(CronJob job, JobStore store) {
    this.job = job;
    this.store = store;
    this.name = job.lock() + "@" + job.name();
  }

  Instant now() {
    return Instant.ofEpochMilli(store.environment().wallMillis());
  }

  @Nullable JobRecord lastSeen() {
    return JobRecord.parse(last.text()).orElse(null);
  }

  JobRun addRun(Lease lease, @Nullable Firing firing) {
    List<JobRun> ended = runs.stream().filter(JobRun::hasEnded).toList();
    runs.removeAll(ended.subList(0, Math.max(0, ended.size() - MAX_ENDED_RUNS)));
    JobRun run = new JobRun(job, store.tokenOf(lease), store.holderOf(lease), firing, now());
    runs.add(run);
    return run;
  }

  CompletableFuture<Stored> read() {
    return store.read(name).thenApply(this::see);
  }

  /**
   * Reads the record, and adds this process's runs. It also rewrites a record that may need a
   * report, because the silence of other instances proves nothing while the store refuses writes.
   */
  CompletableFuture<Stored> refresh() {
    return read()
        .thenCompose(
            stored -> isAtRest(stored) ? CompletableFuture.completedFuture(stored) : writeRuns());
  }

  private boolean isAtRest(Stored stored) {
    JobRecord record = stored.record();
    return record.outcome() != Outcome.RUNNING
        && record.unfinished().isEmpty()
        && record.gap() == null
        && record.next().isAfter(now())
        && withRuns(stored).equals(record);
  }

  CompletableFuture<Stored> writeRuns() {
    return writeRuns(parse(last), MAX_ATTEMPTS);
  }

  /** Writes again if another write came first, or if the witness is an earlier server process. */
  private CompletableFuture<Stored> writeRuns(Stored expected, int attempts) {
    return replace(expected, withRuns(expected))
        .thenCompose(replaced ->
            (replaced && last.server().equals(expected.reply().server())) || attempts == 1
                ? CompletableFuture.completedFuture(parse(last))
                : writeRuns(parse(last), attempts - 1));
  }

  /** Also bears witness if no tick is due, or if the record's run is known to be alive. */
  private JobRecord withRuns(Stored stored) {
    Instant now = now();
    JobRecord record = stored.record();
    for (JobRun run : runs) {
      record = run.addTo(record, now);
    }
    long token = record.token();
    boolean isUpToDate =
        record.outcome() == Outcome.RUNNING
            ? runs.stream().anyMatch(run -> run.token == token)
            : record.next().isAfter(now);
    return record.seenOn(stored.reply().server(), isUpToDate);
  }

  /** Writes a record, and returns false if another write came first. */
  CompletableFuture<Boolean> replace(Stored expected, JobRecord record) {
    Instant now = now();
    Duration ttl =
        Duration.between(now, CronJob.later(now, record.next())).plus(KEPT_AFTER_NEXT_TICK);
    String text = record.toString();
    return store
        .exchange(name, expected.reply().text(), text, ttl.toMillis())
        .thenApply(found -> {
          // A client that reconnects may send a write again, which then finds its own text.
          boolean replaced =
              found.text().equals(expected.reply().text()) || found.text().equals(text);
          var _ = see(replaced ? new Reply(text, found.server()) : found);
          return replaced;
        });
  }

  private Stored see(Reply reply) {
    last = reply;
    Stored stored = parse(reply);
    runs.forEach(run -> run.noteStored(stored.record()));
    return stored;
  }

  private Stored parse(Reply reply) {
    return JobRecord.parse(reply.text())
        .map(record -> new Stored(reply, record, true))
        .orElseGet(() -> new Stored(reply, newRecord(reply.server()), false));
  }

  private JobRecord newRecord(String server) {
    var draft =
        new JobRecord.Draft(job.lock(), job.name(), job.schedule(), job.firstTickFreeAfter(now()));
    draft.witness = server;
    return draft.build();
  }
}
