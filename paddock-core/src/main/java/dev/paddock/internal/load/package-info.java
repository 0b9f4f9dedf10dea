/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * In-flight loads: who loads, who waits, and what each caller gets.
 *
 * <p>A <em>lease</em> lets one process load a key, and a <em>fill</em> stores the result under it.
 * An invalidation ends the lease's <em>epoch</em>, so the store refuses the fills of older loads.
 *
 * <ul>
 *   <li>{@code FlightTable} starts, joins and limits loads. {@code Flight} is the state machine of
 *       one load, whose stages are {@code AcquireStage}, {@code LoadSupervisor} and {@code
 *       LoadCompletion}.
 *   <li>{@code LeaseRequests} acquires the lease, {@code FillLease} renews it, and {@code
 *       FillWriter} fills or releases it. {@code ReceiptPolicy} decides whether a fill records that
 *       the key had a value.
 *   <li>A caller is a {@code BlockingCall}, an {@code AsyncCall}, or a {@code ClaimCall} that runs
 *       its {@code GrantedLoad} itself.
 *   <li>{@code LoadAttempt} holds a load's options, {@code LoadRun} is the loader's context, and
 *       {@code LoadStack} detects recursion.
 *   <li>{@code FlightCallers} and {@code KeyPoller} wait. {@code WaitPolicy}, {@code
 *       RecentUnstoredLoads} and {@code Hedging} decide how long, and {@code FallbackHandler} and
 *       {@code LoadTimeouts} answer callers that get no fresh value. {@code BlankFailure} stands in
 *       for another caller's exception, and {@code LoadWarnings} logs slow and failing loads.
 *   <li>{@code BulkLoad} collects granted keys for one loader call. {@code BatchingLoader} does the
 *       same for single reads within a time window.
 * </ul>
 *
 * <p>Refreshes and asynchronous loads queue for a thread before they request a lease. If they
 * queued with their leases, this process would have to renew thousands, and idle processes could
 * not load those keys. Blocking and nested calls skip the queue, because a pool deadlocks when
 * every worker waits for a queued nested load.
 *
 * <p>A batch never waits for another holder. Acquiring its keys in sorted order would mean waiting
 * while holding leases, and acquiring all or none would starve large batches.
 */
@NullMarked
package dev.paddock.internal.load;

import org.jspecify.annotations.NullMarked;
