/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Adopts a {@code RedisCacheManager} by intercepting its cache writer.
 *
 * <ul>
 *   <li>{@code Adoption}, {@code CacheGraph} and {@code BootManagers} find the writers, and {@code
 *       AdoptedWriter} intercepts them. {@code CacheNames} follows renamed caches.
 *   <li>A {@code WriterKey} reads, and reports a miss as an {@code AdoptedEntry} or {@code
 *       CustomWriterEntry}. A hit that needs an early refresh is a {@code DueHit}. A {@code
 *       BypassedKey} reads while protection is off.
 *   <li>{@code AdoptedWrites} passes puts, evictions and clears to core, and {@code FactoryDeleter}
 *       deletes keys.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.writer;

import org.jspecify.annotations.NullMarked;
