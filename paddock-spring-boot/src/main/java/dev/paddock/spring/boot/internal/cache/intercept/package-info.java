/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Turns the misses of annotated methods into protected loads.
 *
 * <ul>
 *   <li>{@code ProtectingCacheInterceptor} takes over at the miss, with a {@code CachedCall} and
 *       its {@code MethodLoad}. {@code AsyncLoadAdapter} adapts futures and publishers.
 *   <li>{@code EvictingMethod} revokes the leases of loads that began after a {@code
 *       beforeInvocation} eviction.
 *   <li>{@code SyncCacheOperationSource} supports an application's own interceptor.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.intercept;

import org.jspecify.annotations.NullMarked;
