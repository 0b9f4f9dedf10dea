/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The lock engine: acquiring, renewing and releasing leases.
 *
 * <ul>
 *   <li>{@code LeaseEngine} acquires and cleans up, and {@code LeaseQueue} waits and hands over.
 *   <li>{@code HeldLease} renews and releases a lease and reports its loss. {@code LeaseValidity}
 *       knows when it ends, and {@code RenewalSchedule} when to renew it.
 *   <li>{@code LeaseWorkRunner} runs work under a lease.
 *   <li>{@code LeaseDurations} holds the durations, {@code LeaseIdentity} the label and token
 *       offset, and {@code DelayedRelease} the minimum hold.
 *   <li>{@code LossNotices} holds a lease's callbacks, and decides whether its loss is logged.
 *   <li>{@code RenewalAfterLoss} keeps others out while work outlasts a lease that has run out.
 *       {@code HolderRetention} asks Redis to remember the holder for that purpose.
 *   <li>{@code CompletionExecutor} completes the public futures, and {@code DirectLeaseOps}
 *       bypasses it for blocking callers.
 *   <li>{@code LeaseScope} lets a nested call find the lease of the work around it.
 *   <li>{@code TickClaim} lets one instance run each tick of a cron job, and {@code JobStore} gives
 *       the package {@code job} access to the store.
 * </ul>
 *
 * <p>A released lease is handed directly to the next waiter in this process. An ordinary release
 * would wake the other waiting processes in vain, because the local waiter would ask first. The
 * handover still goes through the store, since each holder needs its own token.
 */
@NullMarked
package dev.paddock.internal.lock;

import org.jspecify.annotations.NullMarked;
