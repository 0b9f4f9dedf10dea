/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.redis.RedisTransport;
import java.util.concurrent.CompletionStage;

/**
 * An optional ability of a {@link RedisTransport}: waiting until replicas have received its writes.
 * It is for transports that keep one connection to one server.
 */
public interface ReplicaAcks {
  /**
   * Sends WAIT. Later commands on the same connection get their replies only after WAIT ends.
   *
   * <p>The result applies to an earlier write only if {@link RedisTransport#nodeOf} is the same
   * before that write and after the reply. WAIT covers only the writes of its own connection, so
   * after a reconnect it would also count replicas that lack the write.
   *
   * @param replicas the number of replicas to wait for; at least 1
   * @param millis how long to wait for them; at least 1
   * @return the number of replicas that acknowledged in that time
   */
  CompletionStage<Long> awaitReplicas(int replicas, long millis);
}
