/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.util.Objects.requireNonNull;

import dev.paddock.redis.RedisTransport;

/**
 * One of the independent servers of a {@link RedlockLeaseStore}. Instances are immutable.
 *
 * @param address the name of the server, which must be the same in all clients. It appears in
 *     messages, so it must not contain a password.
 * @param transport the connection; the store owns and closes it
 */
public record RedlockNode(String address, RedisTransport transport) {
  /** Rejects null components. */
  public RedlockNode {
    requireNonNull(address, "address");
    requireNonNull(transport, "transport");
  }
}
