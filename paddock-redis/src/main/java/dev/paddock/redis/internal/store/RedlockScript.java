/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

enum RedlockScript {
  REDLOCK_ACQUIRE,
  REDLOCK_COMMIT,
  REDLOCK_EXTEND,
  REDLOCK_EXPIRE,
  REDLOCK_INSPECT,
  REDLOCK_STATUS,
  REDLOCK_COUNTERS,
  REDLOCK_READMIT;

  // ScriptText is effectively immutable.
  @SuppressWarnings("ImmutableEnumChecker")
  private final ScriptText text = ScriptText.of(name());

  ScriptText text() {
    return text;
  }
}
