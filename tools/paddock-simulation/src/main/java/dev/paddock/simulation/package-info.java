/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * A deterministic simulation that runs the real engine, stores and Lua scripts (on LuaJ) on one
 * thread in virtual time. One seed determines the options, operations, faults, latencies and
 * clocks, and replays the same run as long as the code is unchanged. The checks share no logic with
 * the product.
 *
 * <p>{@code WorldType} lists the scenarios, {@code Kind} the operations and faults, and {@code
 * Invariant} the properties that must hold. Each run is a {@code World} that follows a {@code
 * Plan}. These classes state the workloads, and the exact rules with their tolerances:
 *
 * <ul>
 *   <li>One cache key: {@code CachePlans} and {@code CacheSettings}, checked by {@code CacheCall},
 *       {@code FillRules}, {@code Values} and {@code CacheFinalChecks}.
 *   <li>Locks: {@code LeasePlans}, checked by {@code LeaseRules}, {@code LeaseHistory}, {@code
 *       FencedRegister} and {@code LeaseFinalChecks}.
 *   <li>Several keys: {@code FleetPlans}, checked by {@code Source}, {@code ClaimHistory}, {@code
 *       LoadCounter} and the subclasses of {@code FleetWorld}.
 *   <li>{@code traffic}: {@code TrafficWorld} and {@code TrafficShape}, checked by {@code
 *       SharingRules}, {@code WaitingRules}, {@code BypassRules} and {@code HedgeRules}. {@code
 *       TrafficReport} compares it with the control.
 *   <li>{@code deletes}: {@code SavePlans} and {@code ExternalWriter}, checked by {@code
 *       ReceiptRules}, {@code HerdChecks} and {@code OldKeys}.
 *   <li>{@code updates}: {@code Updates}, checked by {@code UpdateRules}, {@code DoubtChecks} and
 *       {@code UpdateCounts}.
 *   <li>{@code permits}: {@code TrafficLimit} and {@code Incident}, checked by {@code LimitRules}
 *       and {@code TypicalBounds}. {@code PermitShortages} lists the relaxed invariants, and {@code
 *       AdvisedLimitTest} has the workloads for the recommended limit.
 * </ul>
 *
 * <p>I1, I2 and so on are constants of {@code Invariant}. A <i>plain delete</i> is a DEL from a
 * client without Paddock. A load leaves a <i>receipt</i> in Redis, by which the next load detects
 * such a delete. The key is then <i>in doubt</i> for an hour, and a second load must <i>confirm</i>
 * a shared value. A <i>hedge</i> is an additional load that starts when the first is overdue. A
 * result is <i>vetoed</i> if the application declines to cache it, as with {@code unless}. The
 * <i>control</i> is a run of the same plan without Paddock.
 *
 * <p>{@code Simulator} runs many seeds and shrinks a failing plan. Each {@code Mutation} is a
 * deliberate bug that the checks must catch.
 */
@NullMarked
package dev.paddock.simulation;

import org.jspecify.annotations.NullMarked;
