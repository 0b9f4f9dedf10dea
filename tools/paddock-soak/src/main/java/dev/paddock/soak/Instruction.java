/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An instruction from the coordinator to a worker, sent as a line of JSON on standard input. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
  @JsonSubTypes.Type(Instruction.Init.class),
  @JsonSubTypes.Type(Instruction.UpdateServerPids.class),
  @JsonSubTypes.Type(Instruction.ConfigureWriter.class),
  @JsonSubTypes.Type(Instruction.Stop.class),
  @JsonSubTypes.Type(Instruction.Exit.class)
})
sealed interface Instruction {
  /**
   * Initializes the worker.
   *
   * @param proxyPorts maps each server's port to this worker's proxy port; empty without proxies
   * @param sourceFile the file behind {@link SourceOfTruth}, or null to skip the cache workload
   * @param databaseUrl the database with the lock-protected counters, or null to skip that workload
   * @param pids the processes to kill if the coordinator dies
   */
  record Init(
      long seed,
      Topology topology,
      List<String> uris,
      Map<Integer, Integer> proxyPorts,
      @Nullable String sourceFile,
      @Nullable String databaseUrl,
      List<Long> pids)
      implements Instruction {}

  /**
   * Replaces the list of processes to kill if the coordinator dies. Sent after a server restart.
   */
  record UpdateServerPids(List<Long> pids) implements Instruction {}

  /**
   * Starts or reconfigures an {@link OutboxWriter}, which takes no other instructions.
   *
   * @param firstKey the start of the range of keys to write
   * @param stall whether each thread stops after its next commit
   * @param pids processes to end when the coordinator is gone
   */
  record ConfigureWriter(
      long seed, String redisUri, String databaseUrl, int firstKey, boolean stall, List<Long> pids)
      implements Instruction {}

  /** Stops the workloads. The worker sends {@link WorkerMessage.Done} after its last call. */
  record Stop() implements Instruction {}

  record Exit() implements Instruction {}
}
