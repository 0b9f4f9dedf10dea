/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The cache API on top of the engine: reads, writes and lifecycle.
 *
 * <ul>
 *   <li>{@code Engine} owns the lifecycle, and {@code CacheEngine} implements the API.
 *   <li>{@code ReadPath} answers a read, and {@code ReadCoalescer} shares its GET. A {@code
 *       BulkRead} runs one {@code BulkKeyCall} per key.
 *   <li>{@code WritePath} sends writes, and {@code KeyWriteQueues} keeps their order.
 *   <li>{@code StoreCacheAside} is cache-aside in plain Java, and {@code EngineInvalidator}
 *       delivers the outbox's rows.
 * </ul>
 *
 * <p>The packages below this one are layers, in the order that ARCHITECTURE.md gives.
 */
@NullMarked
package dev.paddock.internal.cache;

import org.jspecify.annotations.NullMarked;
