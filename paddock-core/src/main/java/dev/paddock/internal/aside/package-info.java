/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */

/**
 * Cache-aside on an application's own keys, for plain Java and Spring. It builds on the {@code
 * claim} package.
 *
 * <p>{@code AsideRead} reads, or {@code PlainRead} while protection is off, and {@code AsideWrite}
 * writes. Each Redis client implements {@code AsideKey} and {@code KeyWriter}.
 */
@NullMarked
package dev.paddock.internal.aside;

import org.jspecify.annotations.NullMarked;
