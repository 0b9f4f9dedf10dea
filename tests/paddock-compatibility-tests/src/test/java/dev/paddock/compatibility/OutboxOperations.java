/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

/** Operations on an adopted cache with an outbox. Another process can run them. */
interface OutboxOperations {
  /** Begins a read-only, repeatable-read transaction on the calling thread. */
  void begin();

  void commit();

  /** Calls a cached method, which loads {@code value} on a miss. */
  String get(String key, String value);

  /**
   * Evicts a key and clears another cache in one transaction. Waits for the delivery, and returns
   * the IDs of the Redis generations that the outbox's rows were delivered to.
   */
  String evictThroughOutbox(String key);
}
