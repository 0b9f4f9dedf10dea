/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.redis.internal.store.StoredForm;
import java.util.List;
import java.util.Map;

/**
 * The result of scanning one server's keys. The lists hold only the first few examples.
 *
 * @param countsByRole the number of Paddock's keys of each kind
 * @param scanned the approximate number of keys scanned
 * @param missingTtl keys that should have a TTL but have none
 * @param excessiveTtl keys whose TTL is longer than Paddock would set
 * @param unexpectedTtl keys that have a TTL but must never expire
 * @param wrongType keys of the wrong Redis type
 */
record KeyCounts(
    Map<StoredForm.Role, Long> countsByRole,
    long scanned,
    long total,
    boolean complete,
    List<String> missingTtl,
    long missingTtlCount,
    List<String> excessiveTtl,
    long excessiveTtlCount,
    List<String> unexpectedTtl,
    List<String> wrongType) {
  /** Returns whether locks are in use. A fencing counter also shows a lock that is free now. */
  boolean hasLocks() {
    return countsByRole.containsKey(StoredForm.Role.LEASE)
        || countsByRole.containsKey(StoredForm.Role.LEASE_COUNTER);
  }
}
