/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.protocol;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Strategy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An instruction from the coordinator to a worker, sent as a line of JSON on standard input. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "order")
@JsonSubTypes({
  @JsonSubTypes.Type(Instruction.Init.class),
  @JsonSubTypes.Type(Instruction.UpdateServerPids.class),
  @JsonSubTypes.Type(Instruction.ConfigureSource.class),
  @JsonSubTypes.Type(Instruction.UnblockLoads.class),
  @JsonSubTypes.Type(Instruction.EndLoad.class),
  @JsonSubTypes.Type(Instruction.InvalidationReturned.class),
  @JsonSubTypes.Type(Instruction.StartRound.class),
  @JsonSubTypes.Type(Instruction.StopRound.class),
  @JsonSubTypes.Type(Instruction.Seed.class),
  @JsonSubTypes.Type(Instruction.Put.class),
  @JsonSubTypes.Type(Instruction.Invalidate.class),
  @JsonSubTypes.Type(Instruction.Peek.class),
  @JsonSubTypes.Type(Instruction.Exit.class)
})
public sealed interface Instruction {
  /**
   * Initializes the worker. The URI is sent here because command-line arguments would expose its
   * password.
   *
   * @param process the worker's number, from 0
   * @param redisPids the servers to kill if the coordinator dies
   * @param watched whether to send timeline events
   */
  record Init(int process, String redisUri, String prefix, List<Long> redisPids, boolean watched)
      implements Instruction {}

  /** Replaces the list of servers to kill if the coordinator dies. Sent after a server restart. */
  record UpdateServerPids(List<Long> redisPids) implements Instruction {}

  /**
   * Configures the simulated database.
   *
   * @param randomDuration whether a load takes a random time between one and two times {@code
   *     loadMillis}
   * @param blocked whether loads block until {@link UnblockLoads} before they do their work
   * @param failing whether loads end with an exception
   * @param untilInvalidated whether each load keeps running until it has been invalidated
   * @param connections the maximum number of concurrent loads per process; 0 for no limit
   */
  record ConfigureSource(
      long loadMillis,
      boolean randomDuration,
      boolean blocked,
      boolean failing,
      boolean untilInvalidated,
      int connections)
      implements Instruction {}

  /** Unblocks all current and future loads, except those with the given versions. */
  record UnblockLoads(List<Long> exceptVersions) implements Instruction {}

  /** Ends a blocked load immediately, with a value or with a timeout. */
  record EndLoad(long version, boolean timedOut) implements Instruction {}

  /** Announces that an invalidation has completed in some worker. */
  record InvalidationReturned(long beganMicros) implements Instruction {}

  /**
   * Starts a round of reads.
   *
   * @param round identifies the round in the worker's messages
   * @param startAtMicros when all callers start, in epoch microseconds
   * @param reads the number of consecutive reads per caller
   * @param untilStopped whether callers keep reading until {@link StopRound}
   * @param timeoutMillis how long a hand-written recipe retries before it gives up
   * @param fixedRate a fixed read rate, which overrides {@code reads} and {@code untilStopped}
   */
  record StartRound(
      long round,
      Strategy strategy,
      CacheSpec spec,
      int callers,
      long startAtMicros,
      int reads,
      boolean untilStopped,
      long timeoutMillis,
      @Nullable FixedRate fixedRate)
      implements Instruction {}

  /** Each caller reads once per period, and the callers are spread evenly over the period. */
  record FixedRate(long periodMillis, long durationMillis) {}

  /** Ends a round once the current reads have finished. */
  record StopRound(long round) implements Instruction {}

  /** Stores a value, waits for it to expire, then sends {@link WorkerMessage.Seeded}. */
  record Seed(Strategy strategy, CacheSpec spec) implements Instruction {}

  /** Stores a fresh value in a Paddock cache, then sends {@link WorkerMessage.Seeded}. */
  record Put(Strategy strategy, CacheSpec spec) implements Instruction {}

  /** Removes the value, through Paddock or with DEL, depending on the strategy. */
  record Invalidate(Strategy strategy, CacheSpec spec) implements Instruction {}

  /** Requests the version of the value that Paddock has stored. */
  record Peek(CacheSpec spec) implements Instruction {}

  record Exit() implements Instruction {}
}
