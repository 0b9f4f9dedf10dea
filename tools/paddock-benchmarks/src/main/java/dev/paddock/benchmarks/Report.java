/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;

/** A worker's reply to the coordinator, sent as a line of JSON on its standard output. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "report")
@JsonSubTypes({
  @JsonSubTypes.Type(Report.Ready.class),
  @JsonSubTypes.Type(Report.Sliced.class),
  @JsonSubTypes.Type(Report.BurstRead.class),
  @JsonSubTypes.Type(Report.Filled.class),
  @JsonSubTypes.Type(Report.Cleared.class),
  @JsonSubTypes.Type(Report.Mixed.class),
  @JsonSubTypes.Type(Report.Used.class),
  @JsonSubTypes.Type(Report.Herded.class),
  @JsonSubTypes.Type(Report.Outdated.class),
  @JsonSubTypes.Type(Report.Rested.class),
  @JsonSubTypes.Type(Report.Taken.class),
  @JsonSubTypes.Type(Report.Contended.class),
  @JsonSubTypes.Type(Report.Paired.class),
  @JsonSubTypes.Type(Report.Failed.class)
})
sealed interface Report {
  /** The worker has started and accepts requests. */
  record Ready() implements Report {}

  /** The reply to {@link Order.Slice}. */
  record Sliced(long reads, long nanos) implements Report {}

  /** The reply to {@link Order.Fills}: the total time, and the median time of one read. */
  record Filled(long nanos, double medianNanos) implements Report {}

  /** How long {@link Order.Clear} or {@link Order.Writes} blocked the callers. */
  record Cleared(long nanos) implements Report {}

  /** The reply to {@link Order.MixedCalls}. Its CPU time is measured by {@link ThreadUsage}. */
  record Mixed(long nanos, int loads, long cpuNanos) implements Report {}

  /** The reply to {@link Order.Usage}. */
  record Used(long cpuNanos, long allocatedBytes) implements Report {}

  /** The reply to {@link Order.Herd}: when each load and call ended, and this JVM's CPU time. */
  record Herded(List<Long> loadEndMicros, List<Long> answerMicros, long cpuNanos)
      implements Report {}

  /** The number of reads after an invalidation that returned a value loaded before it. */
  record Outdated(int reads) implements Report {}

  /**
   * The reply to {@link Order.Rest}.
   *
   * @param growthBytes the heap growth after reading all keys
   * @param flightBytes the heap used per in-flight load
   * @param leftBytes the further growth that remains after those loads have ended
   */
  record Rested(long growthBytes, double flightBytes, long leftBytes) implements Report {}

  /** The reply to {@link Order.Alone}: the median time to acquire and release the lock. */
  record Taken(double medianNanos) implements Report {}

  /** The reply to {@link Order.Contend}: this JVM's acquisitions and CPU time. */
  record Contended(List<Hold> holds, long cpuNanos) implements Report {}

  /** The duration of a burst, and how many of its calls ran the loader. */
  record BurstRead(long nanos, int loads) implements Report {}

  /**
   * The reply to {@link Order.Majority}.
   *
   * @param nanos the acquisition times with Paddock
   * @param boundNanos the acquisition times with the minimal script
   * @param handNanos the acquisition times with Paddock's scripts sent directly
   * @param scripts Paddock's script calls per lock on each server, including the release
   */
  record Paired(List<Long> nanos, List<Long> boundNanos, List<Long> handNanos, double scripts)
      implements Report {}

  record Failed(String reason) implements Report {}
}
