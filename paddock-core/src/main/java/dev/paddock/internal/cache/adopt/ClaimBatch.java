/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

/**
 * Groups one caller's {@link Claim}s, so that a single query can load their keys. A claim belongs
 * to the batch that its {@link Claimant} names.
 *
 * <p>The grants are held back until every other claim is answered or waits for another caller's
 * load. They are then handed out together, and share one permit of the load limit. A claim that is
 * granted later, as after a failure of the load that it waited for, is part of the next group.
 */
public interface ClaimBatch {
  /** Hands out no grant before the given task has sent all its claims. */
  void collect(Runnable claims);

  /** Hands out no more grants, because the caller has left. */
  void close();
}
