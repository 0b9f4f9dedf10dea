/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import dev.paddock.spi.StoreKey;
import java.util.List;

/**
 * One process's report of the permits that it holds and needs under a load limit. It replaces the
 * previous report and renews the lease on those permits.
 *
 * @param key identifies the limit
 * @param process identifies the process; 16 hexadecimal digits
 * @param sequence increases with each report; the store must ignore a repeated or older report
 * @param permits the size of the limit as this process has configured it
 * @param leaseMillis how long the report and the permits last
 * @param holding the permits that the process keeps, even if the store has no record of them; it
 *     returns all others
 * @param foreground the permits that it needs for loads with waiting callers
 * @param wanted the permits that it needs in total, including background refreshes
 * @param waits alphanumeric tokens that tell other processes what this one is waiting for. One that
 *     starts with {@code F} (foreground) identifies a key that a caller waits for. Only processes
 *     with refreshes need that token, to give the key's refresh priority.
 * @param knownProcesses the number of processes it last saw; 0 if it is joining
 * @param membershipMillis how long it counts as one of the processes; 0 to leave
 */
public record PermitRequest(
    StoreKey key,
    String process,
    long sequence,
    int permits,
    long leaseMillis,
    int holding,
    int foreground,
    int wanted,
    List<String> waits,
    int knownProcesses,
    long membershipMillis) {}
