/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.Map;

/**
 * A message from a worker to the coordinator. Each is sent immediately as a line of JSON, so that
 * it survives if the worker is killed. Times use the machine's monotonic clock, which all processes
 * share.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
  @JsonSubTypes.Type(WorkerMessage.Ready.class),
  @JsonSubTypes.Type(WorkerMessage.Reads.class),
  @JsonSubTypes.Type(WorkerMessage.UnexpectedResult.class),
  @JsonSubTypes.Type(WorkerMessage.LoadBegan.class),
  @JsonSubTypes.Type(WorkerMessage.LoadEnded.class),
  @JsonSubTypes.Type(WorkerMessage.FillEnded.class),
  @JsonSubTypes.Type(WorkerMessage.LeaseLost.class),
  @JsonSubTypes.Type(WorkerMessage.Unprotected.class),
  @JsonSubTypes.Type(WorkerMessage.OutageServed.class),
  @JsonSubTypes.Type(WorkerMessage.Unreadable.class),
  @JsonSubTypes.Type(WorkerMessage.Invalidating.class),
  @JsonSubTypes.Type(WorkerMessage.Invalidated.class),
  @JsonSubTypes.Type(WorkerMessage.CanaryPut.class),
  @JsonSubTypes.Type(WorkerMessage.CanaryMissed.class),
  @JsonSubTypes.Type(WorkerMessage.Stalled.class),
  @JsonSubTypes.Type(WorkerMessage.RegisterUpdate.class),
  @JsonSubTypes.Type(WorkerMessage.Done.class),
  @JsonSubTypes.Type(WorkerMessage.Failed.class)
})
sealed interface WorkerMessage {
  /** The worker is connected and has started its workloads. */
  record Ready() implements WorkerMessage {}

  /**
   * A batch of finished reads, flattened into rows of {@value #ROW_WIDTH} numbers: key, start time,
   * end time, and the value returned or a negative error code.
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  record Reads(long[] rows) implements WorkerMessage {
    static final int ROW_WIDTH = 4;

    /** The load that the caller waited for failed. */
    static final long LOAD_FAILED = -1;

    /** The caller timed out waiting for a load. */
    static final long TIMED_OUT = -2;

    /** The read returned null or threw an unexpected exception. */
    static final long UNEXPECTED = -3;

    /**
     * Encodes a source version, and whether its load held a lease, as a positive cache value. The
     * freshness check skips values that were loaded without a lease.
     */
    static long encode(long version, boolean leased) {
      return version * 2 + (leased ? 0 : 1);
    }

    static long version(long value) {
      return value / 2;
    }

    static boolean isLeased(long value) {
      return value % 2 == 0;
    }
  }

  /** A read returned null or threw an unexpected exception. */
  record UnexpectedResult(int key, long startNanos, long endNanos, String error)
      implements WorkerMessage {}

  /**
   * A load began.
   *
   * @param load the load's number, unique within the worker
   * @param leased whether the load holds an exclusive lease
   */
  record LoadBegan(int key, long load, long atNanos, boolean leased) implements WorkerMessage {}

  record LoadEnded(int key, long load, long atNanos, boolean failed) implements WorkerMessage {}

  /** Paddock tried to store a loaded value. The outcome is UNKNOWN if Redis did not reply. */
  record FillEnded(int key, long atNanos, String outcome) implements WorkerMessage {}

  /**
   * A read returned a value that its own process loaded during an outage. Such a value may predate
   * another process's invalidation.
   */
  record OutageServed(int key, long atNanos) implements WorkerMessage {}

  record LeaseLost(int key, long atNanos) implements WorkerMessage {}

  /**
   * Something happened that can cause loads without a lease, such as a Redis failure. These
   * messages are rate-limited.
   */
  record Unprotected(long atNanos, String reason) implements WorkerMessage {}

  /** A stored value could not be decoded. */
  record Unreadable(long atNanos, String reason) implements WorkerMessage {}

  /** The source has changed to the given version, and the key is about to be invalidated. */
  record Invalidating(int key, long version, long atNanos) implements WorkerMessage {}

  /** An invalidation ended. If it was not acknowledged, it may or may not have taken effect. */
  record Invalidated(int key, long version, long startNanos, long endNanos, boolean acknowledged)
      implements WorkerMessage {}

  /**
   * A put of the canary, a cached value that must never go missing, has ended. If the put was not
   * acknowledged, Paddock tries to invalidate the key.
   */
  record CanaryPut(long startNanos, long endNanos, boolean acknowledged) implements WorkerMessage {}

  /** A lookup did not find the canary, a cached value that must never go missing. */
  record CanaryMissed(long startNanos, long endNanos) implements WorkerMessage {}

  /** The worker was paused or starved of CPU during this interval. */
  record Stalled(long from, long to) implements WorkerMessage {}

  /** The worker tried to increment a database counter, with the given fencing token. */
  record RegisterUpdate(
      boolean fenced, int register, long token, long value, long atNanos, WriteOutcome outcome)
      implements WorkerMessage {}

  enum WriteOutcome {
    ACKNOWLEDGED,
    /** The database refused the update because its fencing token was outdated. */
    REJECTED,
    /** The database failed, so the update may or may not have been applied. */
    UNKNOWN
  }

  /** The worker has finished all calls, and reports its event counts. */
  record Done(Map<String, Long> counts) implements WorkerMessage {}

  record Failed(String message) implements WorkerMessage {}
}
