/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Coordinates loads, and orders and replays writes, for caches whose values the application reads
 * and writes itself.
 *
 * <ul>
 *   <li>{@code CacheCoordinator} decides whether a caller that missed loads or waits.
 *   <li>{@code DefaultWriteSequencer} sends and replays writes, {@code UnconfirmedWrites} tracks
 *       the unconfirmed ones, and {@code LoadRevoker} revokes leases.
 *   <li>{@code RefreshSchedule} finds the hits that are due for an early refresh, and {@code
 *       AdoptedRefresher} runs the refreshes. {@code SelfReadDetector} detects a refresh that read
 *       its result from the cache.
 * </ul>
 *
 * <p>A caller whose own read has failed shares a load only with other such callers. If it joined an
 * ordinary load, it would wait for a lease request that is about to time out. It could also get a
 * stored value whose eviction has failed. Finally, every attempt to replay a failed clear revokes
 * all ordinary loads, so callers could not share those during an outage.
 */
@NullMarked
package dev.paddock.internal.adopt;

import org.jspecify.annotations.NullMarked;
