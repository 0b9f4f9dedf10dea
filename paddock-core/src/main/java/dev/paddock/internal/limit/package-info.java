/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Limits on how many loads run concurrently, in one process and across the fleet.
 *
 * <p>{@code Bulkhead} is the limit of one process. {@code LoadLimiter} queues loads for a {@code
 * Permit} of a fleet-wide limit, and {@code PermitLease} reports to Redis.
 *
 * <p>A process keeps its fair share of permits for as long as it wants them. If each load acquired
 * a semaphore in Redis, every permit would be idle for two round trips between loads. Each report
 * states everything that the process holds, so the next one repairs a lost reply or record.
 *
 * <p>A load takes its key's lease before its permit, so that no permit is wasted on waiting for
 * another process. A queued load can therefore hold a lease that others wait for, and reports name
 * such keys. A queued refresh of such a key moves ahead in the queue. If a permit holder needs the
 * key, the queued load releases its lease.
 *
 * <p>The permit that is reserved for callers with a database connection is a limit of its own. With
 * equal shares of one limit, a process whose share is stuck waiting for its pool would never get
 * another permit. The permit is reserved at startup, because by the time it is needed every permit
 * may be stuck.
 */
@NullMarked
package dev.paddock.internal.limit;

import org.jspecify.annotations.NullMarked;
