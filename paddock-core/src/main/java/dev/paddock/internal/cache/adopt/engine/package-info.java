/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Coordinates loads, and orders and replays writes, for caches whose values the application reads
 * and writes itself.
 *
 * <ul>
 *   <li>{@code DefaultProtector} decides whether a caller that missed loads or waits.
 *   <li>{@code DefaultWriteSequencer} sends and replays writes, {@code UnconfirmedWrites} tracks
 *       the unconfirmed ones, and {@code LoadRevoker} revokes leases. {@code RepeatedEvictions}
 *       holds the evictions that wait to be sent a second time.
 *   <li>{@code RefreshSchedule} finds the hits that are due for an early refresh, and {@code
 *       AdoptedRefresher} runs the refreshes. {@code SelfReadDetector} detects a refresh that read
 *       its result from the cache.
 * </ul>
 *
 * <p>Callers whose reads have failed share loads only with each other. They avoid ordinary loads
 * for three reasons. An ordinary load would wait for a lease request that is about to time out. It
 * could return a stored value whose eviction has failed. And it could not be shared during an
 * outage, because every attempt to replay a failed clear revokes all ordinary loads.
 */
@NullMarked
package dev.paddock.internal.cache.adopt.engine;

import org.jspecify.annotations.NullMarked;
