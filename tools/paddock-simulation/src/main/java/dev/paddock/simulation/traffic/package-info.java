/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The worlds that call one cached method, with Paddock and without it. These classes state the
 * workloads, and the exact rules with their tolerances:
 *
 * <ul>
 *   <li>{@code traffic}: {@code TrafficWorld} and {@code TrafficShape}, checked by {@code
 *       SharingRules}, {@code WaitingRules} and {@code BypassRules}. {@code TrafficReport} compares
 *       it with the control.
 *   <li>{@code deletes}: {@code SavePlans} and {@code ExternalWriter}, checked by {@code
 *       ReceiptRules} and {@code HerdChecks}.
 *   <li>{@code updates}: {@code Updates}, checked by {@code UpdateRules} and {@code
 *       SteadyTransactions}.
 *   <li>{@code staleness}: {@code WriteRounds}, compared with the control by {@code Staleness}.
 *   <li>{@code permits}: {@code TrafficLimit} and {@code Incident}, checked by {@code LimitRules}
 *       and {@code TypicalBounds}. {@code PermitShortages} lists the relaxed invariants, and {@code
 *       AdvisedLimitTest} has the workloads for the recommended limit.
 * </ul>
 *
 * <p>A <i>plain delete</i> is a DEL from a client without Paddock. A load leaves a <i>receipt</i>
 * in Redis, by which the next load detects such a delete. A second load must then <i>confirm</i> a
 * shared value. A result is <i>vetoed</i> if the application declines to cache it, as with {@code
 * unless}. The <i>control</i> is a run of the same plan without Paddock.
 */
@NullMarked
package dev.paddock.simulation.traffic;

import org.jspecify.annotations.NullMarked;
