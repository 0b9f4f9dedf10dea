/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

/** The reason for bootstrapping Redlock's servers. */
public enum RedlockBootstrap {
  /**
   * None of the servers has ever granted a Redlock lease, so there is nothing to wait for.
   * Bootstrapping fails if a server has Redlock data or does not answer.
   */
  NEW_SERVERS,
  /**
   * A majority of the servers has lost its data, or the server list or the longest lease has
   * changed. No client may still use the old settings. Bootstrapping waits for all earlier leases
   * to expire, which takes up to the longest lease plus a few seconds. A majority must answer, and
   * the other servers are readmitted later.
   */
  MEMORY_LOST
}
