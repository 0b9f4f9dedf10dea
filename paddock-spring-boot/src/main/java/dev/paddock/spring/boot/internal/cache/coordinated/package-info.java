/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Coordinates the loads of shared caches that are not a {@code RedisCache}.
 *
 * <ul>
 *   <li>{@code CoordinatedCaches} selects the caches, and a {@code CoordinatedEntry} is one of
 *       their keys.
 *   <li>{@code RevokingProxyFactory} intercepts direct calls, {@code CacheHealth} recognizes
 *       unshared caches, and {@code LeaseRevoker} handles outages.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.coordinated;

import org.jspecify.annotations.NullMarked;
