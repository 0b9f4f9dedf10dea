/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

enum LeaseScript {
  LEASE_ACQUIRE,
  LEASE_EXTEND,
  LEASE_RELEASE,
  LEASE_INSPECT,
  LEASE_EXPIRE,
  JOB_RECORD,
  REDLOCK_RESTORE;

  // ScriptText is effectively immutable.
  @SuppressWarnings("ImmutableEnumChecker")
  private final ScriptText text = ScriptText.of(name());

  /** Initializes this class, so that the script files are not read later on an I/O thread. */
  static void preloadScripts() {}

  ScriptText text() {
    return text;
  }
}
