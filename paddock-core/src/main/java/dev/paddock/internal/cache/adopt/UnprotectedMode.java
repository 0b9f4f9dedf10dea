/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import org.jspecify.annotations.Nullable;

/**
 * The state of a cache whose protection is off, so that the application reads and writes as it does
 * without Paddock.
 *
 * @param stats null unless the calls are measured
 * @param revokesLeases whether writes still revoke other instances' leases, in the background
 */
public record UnprotectedMode(@Nullable ObserveModeStats stats, boolean revokesLeases) {}
