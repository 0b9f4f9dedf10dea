/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Spring's caches: adopted ones, cache-aside, coordinated ones and Paddock's own manager. */
@NullMarked
package dev.paddock.spring.boot.internal.cache;

import org.jspecify.annotations.NullMarked;
