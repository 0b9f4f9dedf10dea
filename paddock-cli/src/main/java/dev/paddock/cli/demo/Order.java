/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An instruction from the coordinator to a worker, sent as a line of JSON on standard input. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "order")
@JsonSubTypes({
  @JsonSubTypes.Type(Order.Hello.class),
  @JsonSubTypes.Type(Order.Outlive.class),
  @JsonSubTypes.Type(Order.Aggregation.class),
  @JsonSubTypes.Type(Order.LetGo.class),
  @JsonSubTypes.Type(Order.EndLoad.class),
  @JsonSubTypes.Type(Order.InvalidationReturned.class),
  @JsonSubTypes.Type(Order.Run.class),
  @JsonSubTypes.Type(Order.Stop.class),
  @JsonSubTypes.Type(Order.Seed.class),
  @JsonSubTypes.Type(Order.Put.class),
  @JsonSubTypes.Type(Order.Invalidate.class),
  @JsonSubTypes.Type(Order.Peek.class),
  @JsonSubTypes.Type(Order.Bye.class)
})
sealed interface Order {
  /**
   * Initializes the worker. The URI is sent here because command-line arguments would expose its
   * password.
   *
   * @param process the worker's number, from 0
   * @param redisPids the servers to kill if the coordinator dies
   * @param watched whether to send timeline events
   */
  record Hello(int process, String redisUri, String prefix, List<Long> redisPids, boolean watched)
      implements Order {}

  /** Replaces the list of servers to kill if the coordinator dies. Sent after a server restart. */
  record Outlive(List<Long> redisPids) implements Order {}

  /**
   * Configures the simulated database.
   *
   * @param uneven whether a load takes a random time between one and two times {@code loadMillis}
   * @param held whether loads block until {@link LetGo} before they do their work
   * @param failing whether loads end with an exception
   * @param outlived whether each load keeps running until it has been invalidated
   * @param connections the maximum number of concurrent loads per process; 0 for no limit
   */
  record Aggregation(
      long loadMillis,
      boolean uneven,
      boolean held,
      boolean failing,
      boolean outlived,
      int connections)
      implements Order {}

  /** Unblocks all current and future loads, except those with the given versions. */
  record LetGo(List<Long> butNot) implements Order {}

  /** Ends a blocked load immediately, with a value or with a timeout. */
  record EndLoad(long version, boolean timedOut) implements Order {}

  /** Announces that an invalidation has completed in some worker. */
  record InvalidationReturned(long beganMicros) implements Order {}

  /**
   * Starts a round of reads.
   *
   * @param round identifies the round in the worker's messages
   * @param startAtMicros when all callers start, in epoch microseconds
   * @param reads the number of consecutive reads per caller
   * @param again whether callers keep reading until {@link Stop}
   * @param patienceMillis how long a hand-written recipe retries before it gives up
   * @param steady a fixed read rate, which overrides {@code reads} and {@code again}
   */
  record Run(
      long round,
      Strategy strategy,
      Cell cell,
      int callers,
      long startAtMicros,
      int reads,
      boolean again,
      long patienceMillis,
      @Nullable Steady steady)
      implements Order {}

  /** Each caller reads once per period, and the callers are spread evenly over the period. */
  record Steady(long periodMillis, long durationMillis) {}

  /** Ends a round once the current reads have finished. */
  record Stop(long round) implements Order {}

  /** Stores a value, waits for it to expire, then sends {@link Report.Seeded}. */
  record Seed(Strategy strategy, Cell cell) implements Order {}

  /** Stores a fresh value in a Paddock cache, then sends {@link Report.Seeded}. */
  record Put(Strategy strategy, Cell cell) implements Order {}

  /** Removes the value, through Paddock or with DEL, depending on the strategy. */
  record Invalidate(Strategy strategy, Cell cell) implements Order {}

  /** Requests the version of the value that Paddock has stored. */
  record Peek(Cell cell) implements Order {}

  record Bye() implements Order {}
}
