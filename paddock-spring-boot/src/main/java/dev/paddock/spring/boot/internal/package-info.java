/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Utilities for all parts of the Spring integration. Nothing below this package is API.
 *
 * <ul>
 *   <li>{@code SpringInternals} accesses Spring's private members, and {@code SpringFeatures} says
 *       what this Spring version supports.
 *   <li>{@code Beans} and {@code ListenerBeans} let calls during startup run without creating
 *       beans.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal;

import org.jspecify.annotations.NullMarked;
