/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Paddock's own cache manager.
 *
 * <ul>
 *   <li>{@code OwnCacheManager} builds each {@code OwnCache}, with the defaults from {@code
 *       RedisCacheSettings}. A {@code CacheLoad} is one load.
 *   <li>An {@code OwnCache} delegates to {@code OwnCacheReads}, {@code OwnCacheAsyncLoads}, {@code
 *       OwnCachePuts} and {@code OwnCacheEvictions}, which share an {@code OwnCacheState}. {@code
 *       DeferredWrites} holds writes back until the commit.
 *   <li>{@code SpringKeyFormat} and {@code PrefixedKeyFormat} format keys, and {@code
 *       MultiTypeCodec} encodes values. {@code CachedTypesProcessor} registers their types for
 *       native images.
 *   <li>{@code TransactionPolicy} decides what a transaction may store, {@code PrefixGuard} keeps a
 *       load with its tenant, and {@code ReactorContextInterceptor} carries the Reactor context.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.manager;

import org.jspecify.annotations.NullMarked;
