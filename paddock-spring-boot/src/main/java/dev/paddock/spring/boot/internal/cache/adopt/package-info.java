/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Finds the application's Redis caches, and puts a proxy in front of their writers.
 *
 * <ul>
 *   <li>{@code Adoption}, {@code CacheGraph} and {@code BootManagers} find the writers.
 *   <li>{@code AdoptedWriter} is the proxy. The {@code writer} package serves its calls.
 *   <li>{@code RenameDetector} follows renamed caches, and {@code CacheExpiry} finds their TTLs.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.adopt;

import org.jspecify.annotations.NullMarked;
