/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a {@link Paddock} for health checks and monitoring. Its fields are not read
 * atomically. See also {@link Paddock#problems()}.
 *
 * @param open false once the Paddock is closed
 * @param connected false until the first connection to the store succeeds (see {@link
 *     Paddock.Builder#startWithoutStore}); it stays true during later outages. In Spring, it is
 *     also true while no adopted cache has needed the store.
 * @param silentShards the number of shards whose circuit breaker is open; normally 0
 * @param sinceStoreFailure the time since a cache command last failed; null if none has. Unlike
 *     {@code silentShards}, this includes immediate errors, which do not open a circuit breaker.
 * @param flights the number of keys that this process is loading or waiting for, or briefly
 *     remembers as being loaded elsewhere
 * @param leasesHeld the number of fill leases that this process holds
 * @param overdueLoads the number of loads that are still running after {@code maxLoadTime}. An
 *     asynchronous load stops counting after three times {@code maxLoadTime}.
 * @param longestLoad the age of the oldest running load; zero if there is none
 * @param clockOffset how far the store's clock is ahead of this process's wall clock, accurate to
 *     about half a round trip; null before connecting and after closing. On a cluster, it refers to
 *     the server that owns the key {@code paddock}. Caches use the store's clock, so the offset
 *     matters only when you compare logs.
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
