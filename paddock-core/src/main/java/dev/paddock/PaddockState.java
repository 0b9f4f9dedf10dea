/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How a {@link Paddock} is at one moment, for health checks and operators. Its parts are read one
 * after the other while the process goes on, so they may be a moment apart.
 *
 * @param open false once the Paddock is closed
 * @param connected false while the store has not been reached since the start, see {@link
 *     Paddock.Builder#startWithoutStore}; what happens to connections later is not told here
 * @param silentShards how many servers of the store have not answered of late, so that callers do
 *     not wait for them (the breaker is open); 0 as a rule
 * @param sinceStoreFailure how long ago a command of a cache last failed, in whatever way; null if
 *     none has. A store that is gone or refuses fails at once, which opens no breaker
 * @param flights how many keys this process loads, waits for, or remembers for a moment that
 *     another loads
 * @param leasesHeld how many fill leases this process holds
 * @param overdueLoads how many loads still run past {@code maxLoadTime}: nobody waits for them any
 *     more but the caller whose thread is inside one
 * @param longestLoad for how long the longest of the loads that run has run; zero if none runs
 * @param clockOffset by how much the store's clock is ahead of this process's wall clock, negative
 *     if it is behind; an estimate to about half a round trip, of the server that holds the key
 *     {@code paddock}. Null while not connected. It matters to nobody but those who compare logs:
 *     Paddock measures time by the store's clock
 * @since 0.1.0
 */
public record PaddockState(
    boolean open,
    boolean connected,
    int silentShards,
    @Nullable Duration sinceStoreFailure,
    int flights,
    int leasesHeld,
    int overdueLoads,
    Duration longestLoad,
    @Nullable Duration clockOffset) {}
