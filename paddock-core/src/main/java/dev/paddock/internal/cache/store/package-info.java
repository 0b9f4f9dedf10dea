/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Store access for caches: timeouts, the circuit breaker, events and problem reports.
 *
 * <ul>
 *   <li>{@code StoreGateway} turns each command into exactly one reply or exception, and {@code
 *       CircuitBreaker} is its circuit breaker.
 *   <li>{@code CacheEvents} emits events, and {@code ProblemTracker} and {@code StoreHealth} report
 *       warnings and health. {@code EngineContext} holds the state that all layers share.
 *   <li>{@code PendingInvalidations} queues failed invalidations. A read first resends its key's
 *       queued invalidation, and can then use the store as usual.
 * </ul>
 *
 * <p>If that queue overflows in a cache without tags, {@code DroppedInvalidations} remembers which
 * keys may be outdated. Clearing the cache with a scan would need more ACL permissions, and
 * distrusting all values would let one dead shard disable the whole cache. Like tags, {@code
 * DroppedInvalidations} assumes that Redis's clock does not step back.
 */
@NullMarked
package dev.paddock.internal.cache.store;

import org.jspecify.annotations.NullMarked;
