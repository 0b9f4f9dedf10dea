/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import dev.paddock.internal.entry.EntryFactory.PutTime;
import org.jspecify.annotations.Nullable;

/**
 * The state of a key before a transaction's commit. The put that follows the commit compares it
 * with the key's state then, to learn whether a later transaction may have overtaken this one.
 *
 * @param epoch reveals puts and invalidations of the key
 * @param time reveals clears and invalidations of tags; null to ignore those that precede the put
 */
public record DeferredPut(long epoch, @Nullable PutTime time) {
  /** Returns a copy for a put that follows its own transaction's clear, and must outlast it. */
  public DeferredPut afterOwnClear() {
    return new DeferredPut(epoch, null);
  }
}
