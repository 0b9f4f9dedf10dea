/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The traffic and faults that the benchmarks use.
 *
 * <p>{@code Mix} and {@code Zipf} generate calls, and {@code Timeline} starts calls at set times.
 * {@code ClearRate}, {@code RowChange} and {@code Outage} list the variants of one benchmark each.
 */
@NullMarked
package dev.paddock.benchmarks.workload;

import org.jspecify.annotations.NullMarked;
