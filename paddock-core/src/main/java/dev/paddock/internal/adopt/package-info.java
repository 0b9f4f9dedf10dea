/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Claims, write order and replay for caches whose values the application reads and writes itself.
 *
 * <ul>
 *   <li>{@code CacheCoordinator} hands out claims and permits.
 *   <li>{@code OrderedWrites} sends and replays writes, {@code Ledger} tracks the unconfirmed ones,
 *       and {@code Revocations} revokes leases.
 *   <li>{@code RefreshSchedule} finds the hits that are due for an early refresh, and {@code
 *       AdoptedRefreshes} runs it.
 * </ul>
 */
@NullMarked
package dev.paddock.internal.adopt;

import org.jspecify.annotations.NullMarked;
