/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import java.util.concurrent.CompletionStage;

/**
 * An optional ability of a {@link LeaseStore}: ending a lease at a given time, so that {@code
 * holdAtLeast} applies even if the holder's process exits. On other stores, Paddock renews the
 * lease until that time. With any store, a process that is still running then releases the lease.
 */
public interface LeaseExpiry {
  /**
   * Makes the owner's lease expire after the given time, which may shorten it or exceed the store's
   * longest lease. The lease may expire late, but never early. Paddock calls this method only after
   * the holder has stopped using the lease, and may call it repeatedly.
   *
   * @param owner the owner from the {@link LeaseRequest}
   * @param millis at least 1
   * @return false if the lease is not this owner's
   */
  CompletionStage<Boolean> expireAfter(String name, String owner, long millis);
}
