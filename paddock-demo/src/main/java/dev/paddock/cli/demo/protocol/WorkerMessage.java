/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.protocol;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message from a worker to the coordinator, sent immediately as a line of JSON on standard
 * output.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "report")
@JsonSubTypes({
  @JsonSubTypes.Type(WorkerMessage.Ready.class),
  @JsonSubTypes.Type(WorkerMessage.LoadBegan.class),
  @JsonSubTypes.Type(WorkerMessage.LoadEnded.class),
  @JsonSubTypes.Type(WorkerMessage.FillEnded.class),
  @JsonSubTypes.Type(WorkerMessage.ReadsStarted.class),
  @JsonSubTypes.Type(WorkerMessage.LockedWithoutTtl.class),
  @JsonSubTypes.Type(WorkerMessage.RoundEnded.class),
  @JsonSubTypes.Type(WorkerMessage.Seeded.class),
  @JsonSubTypes.Type(WorkerMessage.Invalidated.class),
  @JsonSubTypes.Type(WorkerMessage.StoredVersion.class),
  @JsonSubTypes.Type(WorkerMessage.TimelineEvent.class),
  @JsonSubTypes.Type(WorkerMessage.Failed.class),
  @JsonSubTypes.Type(WorkerMessage.Exited.class)
})
public sealed interface WorkerMessage {
  record Ready() implements WorkerMessage {}

  /**
   * A load began.
   *
   * @param version the version of the value that it will produce
   * @param requestedMicros when the caller requested the lock or, without a lock, the load
   */
  record LoadBegan(String cacheName, long version, long requestedMicros, long atMicros)
      implements WorkerMessage {}

  record LoadEnded(String cacheName, long version, long atMicros, boolean failed)
      implements WorkerMessage {}

  /** Paddock tried to store a loaded value. The outcome is UNKNOWN if Redis did not confirm it. */
  record FillEnded(String cacheName, String outcome) implements WorkerMessage {}

  /** Every caller in this worker has started its first read of the round. */
  record ReadsStarted(long round) implements WorkerMessage {}

  /** A caller holds the lock after SETNX and has not sent EXPIRE yet. */
  record LockedWithoutTtl(String cacheName) implements WorkerMessage {}

  /**
   * This worker has finished a round.
   *
   * @param events the number of Paddock events for the cache so far, by type
   * @param longestStallMillis the longest time that the worker could not reach Redis
   */
  record RoundEnded(
      long round, List<ReadResult> readResults, Map<String, Long> events, long longestStallMillis)
      implements WorkerMessage {}

  /**
   * The result of one read.
   *
   * @param version identifies the load that produced the value; 0 if there was no value
   * @param loadStartMicros when that load began; 0 if there was no value
   * @param error the class name of the exception thrown, or null
   */
  record ReadResult(
      long requestedMicros,
      long answeredMicros,
      long version,
      long loadStartMicros,
      @Nullable String error) {}

  /** The reply to {@link Instruction.Seed} and {@link Instruction.Put}. */
  record Seeded(String cacheName, long version) implements WorkerMessage {}

  record Invalidated(String cacheName, long beganMicros, long returnedMicros)
      implements WorkerMessage {}

  /**
   * The reply to {@link Instruction.Peek}.
   *
   * @param version 0 if nothing is stored, or {@link #UNREACHABLE} if the read failed
   */
  record StoredVersion(String cacheName, long version) implements WorkerMessage {
    public static final long UNREACHABLE = -1;
  }

  /**
   * An event for the lab's live timeline. It does not affect the experiment's result.
   *
   * @param cacheName the cache's name, or the timeline row for an action of the coordinator
   * @param kind the name of a Paddock event, or of an action by a worker or the coordinator
   * @param sinceMicros the start of an event that has a duration, or 0
   * @param version the related load, or 0
   */
  record TimelineEvent(
      String cacheName,
      String kind,
      long atMicros,
      long sinceMicros,
      long version,
      @Nullable String detail)
      implements WorkerMessage {}

  record Failed(String message) implements WorkerMessage {}

  /** The worker exited unexpectedly. The coordinator creates this message on its behalf. */
  record Exited() implements WorkerMessage {}
}
