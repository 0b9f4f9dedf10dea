/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Limits on how many loads run concurrently, in one process and across the fleet.
 *
 * <p>{@code Bulkhead} is the limit of one process. {@code LoadLimiter} queues loads for a {@code
 * Permit} of a fleet-wide limit, and {@code PermitLease} leases the process's permits from Redis by
 * sending reports. Its {@code PermitSubscription} says when to report, and its {@code PermitShare}
 * says how many permits to use in an outage.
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
 * <p>One permit can be reserved for callers that hold a database connection. Redis tracks it as a
 * separate limit, because the main limit is divided equally. A process whose loads all wait for its
 * connection pool already has its share, and would get no more. The reservation is made at startup,
 * because by the time it is needed every permit may be stuck.
 */
@NullMarked
package dev.paddock.internal.cache.limit;

import org.jspecify.annotations.NullMarked;
