/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.limit;

import dev.paddock.internal.cache.protocol.PermitReply;
import java.util.concurrent.TimeUnit;

/**
 * What this process knows of a limit's size and of the processes that use it, from which follows
 * the share of permits that it may use while the store is unreachable.
 *
 * <p>If processes disagree about the size, the smallest applies. The share is the size divided by
 * the last known number of processes, and at least one. It is one if the store has never answered.
 * Confined to the limiter's serialized tasks.
 */
final class PermitShare {
  /** How long an idle process still counts when the permits are divided up for an outage. */
  static final long UNREGISTER_AFTER_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The size that this process asks for, without the reserved permit. */
  private int requestedSize;

  /** The smallest size that any process has asked for, according to the store's last reply. */
  private int agreedSize;

  private int reservedPermits;
  private boolean registered;
  private long registeredAtNanos;
  private int processCount;

  /** The process count before an idle period, kept because the store forgets idle processes. */
  private int formerProcessCount;

  PermitShare(int size) {
    this.requestedSize = size;
    this.agreedSize = size;
  }

  /** Lowers the requested size by one, because the reserved permit is leased separately. */
  void excludeReservedPermit() {
    reservedPermits = 1;
    requestedSize--;
  }

  int requestedSize() {
    return requestedSize;
  }

  /** Returns the size that applies to the whole fleet, with the reserved permit. */
  int fleetSize() {
    return Math.min(requestedSize, agreedSize) + reservedPermits;
  }

  /** Returns this process's share, with the reserved permit. */
  int permits() {
    int count = Math.max(processCount, formerProcessCount);
    return count == 0 ? 1 : Math.max(1, fleetSize() / count);
  }

  int unreservedPermits() {
    return Math.max(1, permits() - reservedPermits);
  }

  boolean isRegistered() {
    return registered;
  }

  /** Returns the number of registered processes, or 0 if this process is not one of them. */
  int knownProcessCount() {
    return registered ? processCount : 0;
  }

  /** Records the reply to a report, which has registered this process. */
  void onReply(PermitReply reply, long sentNanos) {
    agreedSize = reply.permits();
    if (!registered) {
      registered = true;
      registeredAtNanos = sentNanos;
      formerProcessCount = Math.max(formerProcessCount, processCount);
    } else if (sentNanos - registeredAtNanos >= UNREGISTER_AFTER_NANOS) {
      formerProcessCount = 0;
    }
    processCount = reply.processes();
  }

  /** Records the count from a notification, in which 0 means unknown. */
  void onProcessCount(int count) {
    processCount = count > 0 ? count : processCount;
  }

  void unregister() {
    registered = false;
  }
}
