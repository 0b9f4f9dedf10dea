/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */

/**
 * Cache-aside on an application's own keys, for plain Java and Spring. It builds on the {@code
 * adopt} and {@code adopt.miss} packages.
 *
 * <p>{@code AsideRead} reads, and {@code AsideWrite} writes. While protection is off, {@code
 * UnprotectedGet} reads instead. Each Redis client implements {@code AsideKey} and {@code
 * KeyWriter}. {@code BulkGet} runs a {@code getAll}, whose keys a {@code BulkGet.Page} reads.
 *
 * <p>If Redis fails, {@code get} runs the loader, because cache-aside has no error handler. If
 * {@code get} threw instead, each caller would load separately in its own catch block. If a value
 * is unreadable, {@code get} throws and leaves the value in Redis. The value may be valid for other
 * code, and replacing it would hide a wrong serializer or a key collision. After an incompatible
 * class change, calls therefore fail until the old values expire.
 */
@NullMarked
package dev.paddock.internal.cache.aside;

import org.jspecify.annotations.NullMarked;
