/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import dev.paddock.internal.lock.TickClaim;
import java.time.Instant;

/** A call of a cron job for one tick, which may run once it has made the claim. */
public record Firing(Instant tick, boolean isCatchUp, TickClaim claim) {}
