/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Claims, write order and replay for caches whose values the application reads and writes itself.
 */
@NullMarked
package dev.paddock.internal.adopt;

import org.jspecify.annotations.NullMarked;
