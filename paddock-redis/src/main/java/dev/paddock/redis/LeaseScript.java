/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import java.util.List;

enum LeaseScript {
  LEASE_ACQUIRE(
      ScriptText.withRules(List.of("lease_start"), List.of("lease_common"), "LEASE_ACQUIRE")),
  LEASE_EXTEND,
  LEASE_RELEASE(ScriptText.of(List.of(), "LEASE_RELEASE")),
  LEASE_INSPECT,
  LEASE_EXPIRE,
  REDLOCK_RESTORE;

  // ScriptText is effectively immutable.
  @SuppressWarnings("ImmutableEnumChecker")
  private final ScriptText text;

  LeaseScript() {
    this.text = ScriptText.of(List.of("lease_common"), name());
  }

  LeaseScript(ScriptText text) {
    this.text = text;
  }

  /** Initializes this class, so that the script files are not read later on an I/O thread. */
  static void preloadScripts() {}

  ScriptText text() {
    return text;
  }
}
