/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * One process's view of a {@link LoadLimit}. See {@link Paddock#loadLimits()}.
 *
 * @param permits the number of permits in effect for the fleet
 * @param held the permits that this process holds, in use or not
 * @param running the permits that its loads are using
 * @param queued the number of its loads that are waiting for a permit
 * @param share how many concurrent loads this process may run if the store is unavailable
 * @param coordinated false while this process falls back to that share
 */
public record LoadLimitState(
    String name, int permits, int held, int running, int queued, int share, boolean coordinated) {}
