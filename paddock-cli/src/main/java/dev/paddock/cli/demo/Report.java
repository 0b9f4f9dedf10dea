/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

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
  @JsonSubTypes.Type(Report.Ready.class),
  @JsonSubTypes.Type(Report.LoadBegan.class),
  @JsonSubTypes.Type(Report.LoadEnded.class),
  @JsonSubTypes.Type(Report.FillEnded.class),
  @JsonSubTypes.Type(Report.AllAsked.class),
  @JsonSubTypes.Type(Report.BetweenCommands.class),
  @JsonSubTypes.Type(Report.Answered.class),
  @JsonSubTypes.Type(Report.Seeded.class),
  @JsonSubTypes.Type(Report.Invalidated.class),
  @JsonSubTypes.Type(Report.Peeked.class),
  @JsonSubTypes.Type(Report.Mark.class),
  @JsonSubTypes.Type(Report.Trouble.class),
  @JsonSubTypes.Type(Report.Gone.class)
})
sealed interface Report {
  /** The worker is connected and ready for instructions. */
  record Ready() implements Report {}

  /**
   * A load began.
   *
   * @param version the version of the value that it will produce
   * @param askedMicros when its caller requested the lock, or the load itself if there is no lock
   */
  record LoadBegan(String cell, long version, long askedMicros, long atMicros) implements Report {}

  record LoadEnded(String cell, long version, long atMicros, boolean failed) implements Report {}

  /** Paddock tried to store a loaded value. The outcome is UNKNOWN if Redis did not confirm it. */
  record FillEnded(String cell, String outcome) implements Report {}

  /** Every caller in this worker has started its first read of the round. */
  record AllAsked(long round) implements Report {}

  /** A caller holds the lock after SETNX and has not sent EXPIRE yet. */
  record BetweenCommands(String cell) implements Report {}

  /**
   * This worker has finished a round.
   *
   * @param events the number of Paddock events for the cache so far, by type
   * @param longestStallMillis the longest time that the worker could not reach Redis
   */
  record Answered(
      long round, List<Answer> answers, Map<String, Long> events, long longestStallMillis)
      implements Report {}

  /**
   * The result of one read.
   *
   * @param version identifies the load that produced the value; 0 if there was no value
   * @param loadStartMicros when that load began; 0 if there was no value
   * @param error the class name of the exception thrown, or null
   */
  record Answer(
      long askedMicros,
      long answeredMicros,
      long version,
      long loadStartMicros,
      @Nullable String error) {}

  /** The reply to {@link Order.Seed} and {@link Order.Put}. */
  record Seeded(String cell, long version) implements Report {}

  /** The reply to {@link Order.Invalidate}. */
  record Invalidated(String cell, long beganMicros, long returnedMicros) implements Report {}

  /**
   * The reply to {@link Order.Peek}.
   *
   * @param version 0 if nothing is stored, or {@link #UNREACHABLE} if the read failed
   */
  record Peeked(String cell, long version) implements Report {
    static final long UNREACHABLE = -1;
  }

  /**
   * An event for the lab's live timeline. It does not affect the experiment's result.
   *
   * @param cell the cache's name, or the timeline row for an action of the coordinator
   * @param kind the name of a Paddock event, or of an action by a recipe, caller or the coordinator
   * @param sinceMicros the start of an event that has a duration, or 0
   * @param version the related load, or 0
   */
  record Mark(
      String cell,
      String kind,
      long atMicros,
      long sinceMicros,
      long version,
      @Nullable String detail)
      implements Report {}

  /** The worker failed unexpectedly. */
  record Trouble(String message) implements Report {}

  /** The worker has exited. The coordinator adds this message to the journal itself. */
  record Gone() implements Report {}
}
