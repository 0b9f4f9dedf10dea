/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The worlds in which processes compete for one lock: {@code lease}, {@code redlock} and {@code
 * jobs}.
 *
 * <p>{@code LeaseWorld} runs the workloads of {@code LeasePlans}. {@code LeaseRules}, {@code
 * LeaseHistory}, {@code FencedRegister} and {@code LeaseFinalChecks} state the rules and their
 * tolerances. {@code JobWorld} runs jobs on a {@code SessionStore} or on Redis, and {@code
 * JobRules} checks them. On Redis, {@code RetentionRules} also checks outages, and {@code CronJobs}
 * ticks.
 */
@NullMarked
package dev.paddock.simulation.lock;

import org.jspecify.annotations.NullMarked;
