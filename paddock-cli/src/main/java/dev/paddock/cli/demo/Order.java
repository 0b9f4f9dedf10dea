/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the coordinator tells a worker: one line of JSON on its standard input. */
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
   * The first line. The URI may hold a password, which a command line would show to everybody.
   *
   * @param process number of this worker, from 0
   * @param redisUri where Redis is
   * @param prefix what all keys begin with
   * @param redisPids the servers to stop when the coordinator is gone
   * @param watched whether marks are wanted
   */
  record Hello(int process, String redisUri, String prefix, List<Long> redisPids, boolean watched)
      implements Order {}

  /**
   * Servers were started again.
   *
   * @param redisPids the servers to stop when the coordinator is gone, in place of those before
   */
  record Outlive(List<Long> redisPids) implements Order {}

  /**
   * How the aggregation behaves from now on.
   *
   * @param loadMillis how long it takes
   * @param uneven whether it takes any time between that and twice that
   * @param held whether loads wait for {@link LetGo} before they begin to count the time
   * @param failing whether it fails in the end
   * @param outlived whether it ends only after an invalidation that began after it did
   * @param connections how many loads this process can run concurrently; 0 for no limit
   */
  record Aggregation(
      long loadMillis,
      boolean uneven,
      boolean held,
      boolean failing,
      boolean outlived,
      int connections)
      implements Order {}

  /**
   * Ends the hold, for loads to come and for those held now.
   *
   * @param butNot versions of loads that stay held
   */
  record LetGo(List<Long> butNot) implements Order {}

  /** Ends a held load immediately, with a value or with a timeout. */
  record EndLoad(long version, boolean timedOut) implements Order {}

  /**
   * An invalidation has returned to its caller, in whichever process.
   *
   * @param beganMicros when it began
   */
  record InvalidationReturned(long beganMicros) implements Order {}

  /**
   * Lets callers loose.
   *
   * @param round names this run in the reports
   * @param strategy how they read
   * @param cell what they read
   * @param callers how many of them
   * @param startAtMicros when all of them ask, in microseconds since 1970
   * @param reads how often each asks, one read after another
   * @param again whether each asks again once it is answered, until {@link Stop}
   * @param patienceMillis how long a recipe tries before it gives up
   * @param steady a fixed rate of reads, in place of {@code reads} and {@code again}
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

  /**
   * Ends a run: callers finish what they are at.
   *
   * @param round the run
   */
  record Stop(long round) implements Order {}

  /**
   * Stores a value that has expired when {@link Report.Seeded} is sent.
   *
   * @param strategy whose layout
   * @param cell where
   */
  record Seed(Strategy strategy, Cell cell) implements Order {}

  /** Stores a fresh value in a Paddock cache, then sends {@link Report.Seeded}. */
  record Put(Strategy strategy, Cell cell) implements Order {}

  /**
   * Removes the value: by Paddock, or by DEL.
   *
   * @param strategy whose layout
   * @param cell where
   */
  record Invalidate(Strategy strategy, Cell cell) implements Order {}

  /**
   * Looks what Paddock has stored.
   *
   * @param cell where
   */
  record Peek(Cell cell) implements Order {}

  /** Ends the worker. */
  record Bye() implements Order {}
}
