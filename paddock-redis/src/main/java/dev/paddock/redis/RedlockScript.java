/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import java.util.List;
import java.util.stream.Stream;

enum RedlockScript {
  REDLOCK_ACQUIRE(true),
  REDLOCK_COMMIT(true),
  REDLOCK_EXTEND(false),
  REDLOCK_EXPIRE(false),
  REDLOCK_INSPECT(false),
  REDLOCK_STATUS(false),
  REDLOCK_COUNTERS(false),
  REDLOCK_READMIT(false);

  // ScriptText is effectively immutable.
  @SuppressWarnings("ImmutableEnumChecker")
  private final ScriptText text;

  RedlockScript(boolean hasFastPath) {
    List<String> start = List.of("lease_start", "redlock_start");
    List<String> rules = List.of("lease_common", "redlock_common");
    this.text =
        hasFastPath
            ? ScriptText.withRules(start, rules, name())
            : ScriptText.of(Stream.concat(start.stream(), rules.stream()).toList(), name());
  }

  ScriptText text() {
    return text;
  }
}
