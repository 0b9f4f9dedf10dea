/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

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
  @JsonSubTypes.Type(Said.Ready.class),
  @JsonSubTypes.Type(Said.Reads.class),
  @JsonSubTypes.Type(Said.OddError.class),
  @JsonSubTypes.Type(Said.LoadBegan.class),
  @JsonSubTypes.Type(Said.LoadEnded.class),
  @JsonSubTypes.Type(Said.FillEnded.class),
  @JsonSubTypes.Type(Said.LeaseLost.class),
  @JsonSubTypes.Type(Said.Unprotected.class),
  @JsonSubTypes.Type(Said.OutageServed.class),
  @JsonSubTypes.Type(Said.Unreadable.class),
  @JsonSubTypes.Type(Said.Invalidating.class),
  @JsonSubTypes.Type(Said.Invalidated.class),
  @JsonSubTypes.Type(Said.AnchorPut.class),
  @JsonSubTypes.Type(Said.AnchorMissed.class),
  @JsonSubTypes.Type(Said.Stalled.class),
  @JsonSubTypes.Type(Said.Wrote.class),
  @JsonSubTypes.Type(Said.Done.class),
  @JsonSubTypes.Type(Said.Trouble.class)
})
sealed interface Said {
  /** The worker is connected and has started its workloads. */
  record Ready() implements Said {}

  /**
   * A batch of finished reads, flattened into rows of {@value #WIDTH} numbers: key, start time, end
   * time, and the value returned or a negative error code.
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  record Reads(long[] rows) implements Said {
    static final int WIDTH = 4;

    /** The load that the caller waited for failed. */
    static final long LOAD_FAILED = -1;

    /** The caller timed out waiting for a load. */
    static final long TIMED_OUT = -2;

    /** The read returned null or threw an unexpected exception. */
    static final long ODD = -3;

    /**
     * Encodes a source version, and whether its load held a lease, as a positive cache value. An
     * unleased value is never stored, so it can only come from the reader's own process.
     */
    static long value(long version, boolean leased) {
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
  record OddError(int key, long begun, long ended, String error) implements Said {}

  /**
   * A load began.
   *
   * @param load the load's number, unique within the worker
   * @param leased whether the load holds an exclusive lease
   */
  record LoadBegan(int key, long load, long at, boolean leased) implements Said {}

  record LoadEnded(int key, long load, long at, boolean failed) implements Said {}

  /** Paddock tried to store a loaded value. The outcome is UNKNOWN if Redis did not reply. */
  record FillEnded(int key, long at, String outcome) implements Said {}

  /**
   * A read returned a value that its own process loaded during an outage. Such a value may predate
   * another process's invalidation.
   */
  record OutageServed(int key, long at) implements Said {}

  /** A fill lease was lost. */
  record LeaseLost(int key, long at) implements Said {}

  /**
   * An event that explains unleased loads, such as a store failure. These messages are
   * rate-limited.
   */
  record Unprotected(long at, String why) implements Said {}

  /** A stored value could not be decoded. */
  record Unreadable(long at, String why) implements Said {}

  /** The source has changed to the given version, and the key is about to be invalidated. */
  record Invalidating(int key, long version, long at) implements Said {}

  /** An invalidation ended. If it was not acknowledged, it may or may not have taken effect. */
  record Invalidated(int key, long version, long begun, long ended, boolean acknowledged)
      implements Said {}

  /**
   * A put of the canary value ended. If it was not acknowledged, Paddock tries to invalidate the
   * key.
   */
  record AnchorPut(long begun, long ended, boolean acknowledged) implements Said {}

  /** A lookup reported the canary value as missing. */
  record AnchorMissed(long begun, long ended) implements Said {}

  /** The worker was paused or starved of CPU during this interval. */
  record Stalled(long from, long to) implements Said {}

  /**
   * The worker tried to update a register.
   *
   * @param token the fencing token of its lease
   * @param to the value written
   */
  record Wrote(boolean fenced, int register, long token, long to, long at, Write outcome)
      implements Said {}

  enum Write {
    ACKNOWLEDGED,
    /** The fence refused the update. */
    REJECTED,
    /** The database failed, so the update may or may not have been applied. */
    UNKNOWN
  }

  /** The worker has finished all calls, and reports its event counts. */
  record Done(Map<String, Long> counts) implements Said {}

  /** The worker failed unexpectedly. */
  record Trouble(String message) implements Said {}
}
