/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The worlds that observe one cache key: {@code cache}, {@code bulk}, {@code options}, {@code
 * tags}, {@code mixed} and {@code adopted}.
 *
 * <p>{@code CacheWorld} runs the workloads of {@code CachePlans} with the options of {@code
 * DrawnOptions}. {@code CacheCall}, {@code FillRules}, {@code HedgeRules}, {@code Values} and
 * {@code CacheFinalChecks} state the rules and their tolerances.
 */
@NullMarked
package dev.paddock.simulation.cache;

import org.jspecify.annotations.NullMarked;
