/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.setup;

public enum Strategy {
  UNPROTECTED,
  /** One load at a time in each process. */
  IN_PROCESS,
  /** Locks with EXISTS followed by SET. */
  CHECK_THEN_SET,
  SETNX_THEN_EXPIRE,
  /** Cache-aside under a SET NX PX lock, released by compare-and-delete. */
  RECIPE,
  /** Cache-aside under a SET NX PX lock, released by DEL. */
  RECIPE_PLAIN_DEL,
  /** A SET NX PX lock without a cache, released by DEL. */
  PLAIN_DEL,
  /** A SET NX PX lock without a cache, released by compare-and-delete. */
  TOKEN_RELEASE,
  /** Paddock; callers wait for a fresh value. */
  PADDOCK_FRESH,
  /** Paddock; callers accept a stale value. */
  PADDOCK_STALE,
  /** Paddock; a wait that exceeds one lease duration ends in an exception with a retry time. */
  PADDOCK_SHORT_WAIT,
  /** Paddock; values expire within seconds. */
  PADDOCK_SHORT_TTL,
  /** Paddock; values would expire within seconds, but are refreshed early. */
  PADDOCK_EARLY_REFRESH,
  PADDOCK_ASIDE,
  /** Paddock; every read is of a new key, under {@code maxConcurrentLoads}. */
  PADDOCK_PROCESS_LIMIT,
  /** Paddock; every read is of a new key, under a {@code loadLimit}. */
  PADDOCK_FLEET_LIMIT;

  public boolean isPaddock() {
    return name().startsWith("PADDOCK_");
  }

  public boolean readsNewKeys() {
    return this == PADDOCK_PROCESS_LIMIT || this == PADDOCK_FLEET_LIMIT;
  }
}
