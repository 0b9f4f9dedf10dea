/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LeaseStore;
import java.util.concurrent.CompletionStage;

/**
 * An optional ability of a {@link LeaseStore} whose leases run out during its own outages: it
 * remembers a holder beyond the end of its lease. After an outage, it restarts that lease's
 * countdown once, as etcd does after an election. Without an outage, the lease ends on time.
 */
public interface LeaseRetention {
  /**
   * Like {@link LeaseStore#extend}, but the store also remembers the holder. Until another owner
   * takes the lock, a remembered holder can extend its lease even after it has run out.
   *
   * @param retainMillis how long to remember the holder after the end of its lease
   * @param countdownMillis how long the holder has to come back after an outage
   */
  CompletionStage<LeaseExtension> extendAndRetain(
      String name, String owner, long leaseMillis, long retainMillis, long countdownMillis);

  /**
   * Like {@link LeaseStore#acquire}, for a requester that could not reach the store a moment ago.
   * That reveals an outage which the store cannot notice by itself, such as a network failure.
   */
  CompletionStage<LeaseReply> acquireAfterOutage(LeaseRequest request);
}
