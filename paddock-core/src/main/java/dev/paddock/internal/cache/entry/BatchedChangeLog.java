/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.internal.cache.protocol.ChangeLogRequest;
import dev.paddock.spi.Environment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Batches requests to the change log, with one command in flight at a time. */
final class BatchedChangeLog {

  static final class LogRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    LogRefusedException() {
      super("Redis refuses the change log", null, false, false);
    }
  }

  private static final int BATCH_SIZE = 256;
  private static final int MAX_QUEUED = 200_000;
  private static final int MAX_OWN_CHANGES = 4_096;

  /** Allows for 1% of drift between the server's clock and ours. */
  private static final int CLOCK_DRIFT_DIVISOR = 100;

  /**
   * A queued request. The reply says when the key or cache last changed, as an upper bound on this
   * process's clock.
   */
  private record QueuedRequest(ChangeLogRequest request, CompletableFuture<Long> reply) {}

  private record ClockSample(long serverClockMicros, long receivedNanos) {
    long toLatestLocalNanos(long serverMicros) {
      long nanos = (serverMicros - serverClockMicros) * 1_000;
      return receivedNanos + nanos + Math.abs(nanos) / CLOCK_DRIFT_DIVISOR;
    }
  }

  private final Environment env;
  private final Function<List<ChangeLogRequest>, CompletionStage<List<Long>>> sendBatch;
  private final long writerIdBase;
  private final Object lock = new Object();
  private final ArrayDeque<QueuedRequest> queue = new ArrayDeque<>();
  private boolean sending;
  private volatile @Nullable ClockSample bestClockSample;

  /**
   * Maps the server time of each recent change by this process to the local time when its reply
   * arrived. A lookup here is more exact than converting between the clocks. Replies are handled
   * one at a time, so no lock is needed.
   */
  private final TreeMap<Long, Long> ownChangeTimes = new TreeMap<>();

  private final AtomicLong recordingGaps = new AtomicLong();
  private volatile long reportedRecordingGaps;
  private final AtomicLong replyCount = new AtomicLong();

  /** Creates a log. Every stage that {@code sendBatch} returns must eventually complete. */
  BatchedChangeLog(
      Environment env, Function<List<ChangeLogRequest>, CompletionStage<List<Long>>> sendBatch) {
    this.env = env;
    this.sendBatch = sendBatch;
    this.writerIdBase = env.randomLong();
  }

  CompletableFuture<Boolean> record(byte[] subject, long writer) {
    QueuedRequest call = newRequest(true, subject, writer);
    submit(List.of(call));
    return call.reply.thenApply(changed -> true);
  }

  CompletableFuture<Boolean> isUnchanged(List<byte[]> subjects, long sinceNanos, long writer) {
    List<QueuedRequest> calls =
        subjects.stream().map(subject -> newRequest(false, subject, writer)).toList();
    CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
    for (QueuedRequest call : calls) {
      all = all.thenCombine(call.reply, (others, changed) -> others && changed - sinceNanos < 0);
    }
    submit(calls);
    return all;
  }

  /** Makes the next successful command mark all keys as changed. */
  void markChangesLost() {
    recordingGaps.incrementAndGet();
  }

  boolean hasUnreportedLoss() {
    return recordingGaps.get() != reportedRecordingGaps;
  }

  long replyCount() {
    return replyCount.get();
  }

  private QueuedRequest newRequest(boolean records, byte[] subject, long writer) {
    long hash = Long.parseUnsignedLong(RawValues.digest(subject), 0, 16, 16);
    return new QueuedRequest(
        new ChangeLogRequest(
            records, hash, writer == ChangeLog.ANONYMOUS_WRITER ? 0 : writerIdBase + writer),
        new CompletableFuture<>());
  }

  private void submit(List<QueuedRequest> requests) {
    boolean full;
    boolean idle;
    synchronized (lock) {
      full = queue.size() >= MAX_QUEUED;
      idle = !sending;
      if (!full) {
        queue.addAll(requests);
        sending = true;
      }
    }
    if (full) {
      fail(requests, StoreFailures.noEffect("too many commands are queued for the change log"));
    } else if (idle) {
      sendNext();
    }
  }

  private List<QueuedRequest> dequeueUpTo(int maxCount) {
    List<QueuedRequest> taken = new ArrayList<>();
    synchronized (lock) {
      while (taken.size() < maxCount && !queue.isEmpty()) {
        taken.add(queue.remove());
      }
      // Only the failure handler in sendNext() asks for more than BATCH_SIZE. Keep `sending` set in
      // that case, because the handler is about to call sendNext() again.
      sending = !taken.isEmpty() || maxCount > BATCH_SIZE;
    }
    return taken;
  }

  private void sendNext() {
    List<QueuedRequest> batch = dequeueUpTo(BATCH_SIZE);
    if (batch.isEmpty()) {
      return;
    }
    long gap = recordingGaps.get();
    if (gap != reportedRecordingGaps) {
      batch.add(0, new QueuedRequest(new ChangeLogRequest(true, 0, 0), new CompletableFuture<>()));
    }
    long sentNanos = env.nanoTime();
    sendBatch
        .apply(batch.stream().map(QueuedRequest::request).toList())
        .whenComplete((times, error) -> {
          if (error == null && times.isEmpty()) {
            fail(batch, new LogRefusedException());
          } else if (error == null) {
            reportedRecordingGaps = gap;
            complete(batch, times, sentNanos);
          } else {
            // Fail the queued requests too, so that they do not wait for a second timeout.
            fail(dequeueUpTo(Integer.MAX_VALUE), error);
            fail(batch, error);
          }
          sendNext();
        });
  }

  private static void fail(List<QueuedRequest> requests, Throwable error) {
    requests.forEach(call -> call.reply.completeExceptionally(error));
  }

  private void complete(List<QueuedRequest> batch, List<Long> times, long sentNanos) {
    replyCount.incrementAndGet();
    ClockSample sample = new ClockSample(times.get(0), env.nanoTime());
    ClockSample best = updateClockSample(sample, sentNanos);
    // If this batch changed the log, remember when its reply arrived. A read that creates the log
    // also counts as a change, because a new log treats every key as changed at that time.
    if (times.lastIndexOf(sample.serverClockMicros) > 0
        || batch.stream().anyMatch(call -> call.request.records())) {
      ownChangeTimes.putIfAbsent(sample.serverClockMicros, sample.receivedNanos);
      if (ownChangeTimes.size() > MAX_OWN_CHANGES) {
        ownChangeTimes.pollFirstEntry();
      }
    }
    for (int i = 0; i < batch.size(); i++) {
      long changed = times.get(i + 1);
      batch
          .get(i)
          .reply
          .complete(ownChangeTimes.getOrDefault(changed, best.toLatestLocalNanos(changed)));
    }
  }

  /**
   * Updates and returns the sample for converting server time to local time. The fastest reply so
   * far is kept, unless the new sample shows that the server's clock has jumped.
   */
  private ClockSample updateClockSample(ClockSample sample, long sentNanos) {
    ClockSample known = bestClockSample;
    if (known != null) {
      long nanos = known.toLatestLocalNanos(sample.serverClockMicros);
      // Allow 1,000 ns, because the server rounds its time down to microseconds.
      if (nanos + 1_000 - sentNanos < 0) {
        // The server's clock has stepped back, which makes the log reuse its last timestamp. A
        // timestamp therefore no longer identifies one change, so forget this process's changes.
        ownChangeTimes.clear();
      } else if (nanos - sample.receivedNanos < 0) {
        return known;
      }
    }
    bestClockSample = sample;
    return sample;
  }
}
