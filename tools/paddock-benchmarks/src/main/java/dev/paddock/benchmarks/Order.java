/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;

/** A request from the coordinator to a worker, sent as a line of JSON on its standard input. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "order")
@JsonSubTypes({
  @JsonSubTypes.Type(Order.Hello.class),
  @JsonSubTypes.Type(Order.Slice.class),
  @JsonSubTypes.Type(Order.Burst.class),
  @JsonSubTypes.Type(Order.Fills.class),
  @JsonSubTypes.Type(Order.Absences.class),
  @JsonSubTypes.Type(Order.Writes.class),
  @JsonSubTypes.Type(Order.MixedCalls.class),
  @JsonSubTypes.Type(Order.Clear.class),
  @JsonSubTypes.Type(Order.Usage.class),
  @JsonSubTypes.Type(Order.Herd.class),
  @JsonSubTypes.Type(Order.Late.class),
  @JsonSubTypes.Type(Order.Rest.class),
  @JsonSubTypes.Type(Order.Alone.class),
  @JsonSubTypes.Type(Order.Contend.class),
  @JsonSubTypes.Type(Order.Majority.class),
  @JsonSubTypes.Type(Order.Bye.class)
})
sealed interface Order {
  /** The first request. It names Redis, and the servers to stop if the coordinator dies. */
  record Hello(String redisUri, List<Long> redisPids) implements Order {}

  /** Reads cached values as fast as possible. Each thread has its own key unless {@code oneKey}. */
  record Slice(Way way, int threads, boolean oneKey, long millis) implements Order {}

  /** Reads {@code count} uncached keys. The prefix must not have been used before. */
  record Fills(Way way, String prefix, int count, int threads, long loadMicros) implements Order {}

  /** Reads uncached keys through an annotated method whose null results are not cached. */
  record Absences(Fills reads) implements Order {}

  /** Puts or evicts {@code count} keys, named by the prefix and a number starting at 0. */
  record Writes(Way way, boolean puts, String prefix, int count, int threads) implements Order {}

  /** Runs the calls that a {@link Mix} generates from the seed, as fast as possible. */
  record MixedCalls(Way way, Mix mix, int count, long seed) implements Order {}

  /** Asks for the total CPU time and allocation of the worker's threads. */
  record Usage() implements Order {}

  /** Calls a method that evicts all entries of the annotated cache. */
  record Clear(Way way) implements Order {}

  /** Makes all callers read one new key at the given time, in microseconds since the epoch. */
  record Herd(Way way, String key, int callers, long startAtMicros, long loadMillis)
      implements Order {}

  /** Invalidates {@code count} new keys, one at a time, each while it is being loaded. */
  record Late(Way way, String prefix, int count) implements Order {}

  /** Measures the heap retained after reading many keys, and the heap per in-flight load. */
  record Rest(int keys, int flights) implements Order {}

  /** Acquires and releases an uncontended lock {@code count} times on one thread. */
  record Alone(Way way, String name, int count) implements Order {}

  /**
   * Makes several threads repeatedly acquire a lock, hold it, release it and pause.
   *
   * @param startAtMicros the start time, in microseconds since the epoch
   * @param millis how long the threads keep starting acquisitions
   * @param awayMicros the upper bound of a random pause after each release
   * @param pauseMicros an additional fixed pause
   */
  record Contend(
      Way way,
      String name,
      int threads,
      long startAtMicros,
      long millis,
      long holdMicros,
      long awayMicros,
      long pauseMicros)
      implements Order {}

  /**
   * Alternates between Paddock's Redlock and its baselines.
   *
   * @param uris the servers, which must be the same in every request
   * @param commit whether to force a COMMIT round in every acquisition
   */
  record Majority(List<String> uris, boolean commit, int pairs) implements Order {}

  /** Reads {@code calls} different cached keys asynchronously, optionally storing them first. */
  record Burst(Way way, int calls, boolean storeFirst) implements Order {}

  record Bye() implements Order {}
}
