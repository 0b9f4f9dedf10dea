/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Paddock's own cache manager.
 *
 * <ul>
 *   <li>{@code ManagedCaches} builds each {@code SpringCache}, with the defaults from {@code
 *       RedisCacheSettings}. A {@code CacheLoad} is one load.
 *   <li>{@code SpringKeys} and {@code PrefixedKeys} format keys, and {@code ValueTypes} encodes
 *       values. {@code CachedTypesProcessor} registers their types for native images.
 *   <li>{@code TransactionalReads} decides what a transaction may store, and {@code
 *       SubscriberContexts} carries the Reactor context.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.manager;

import org.jspecify.annotations.NullMarked;
