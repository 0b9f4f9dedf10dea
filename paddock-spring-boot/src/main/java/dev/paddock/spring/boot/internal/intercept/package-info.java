/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Turns the misses of annotated methods into protected loads. */
@NullMarked
package dev.paddock.spring.boot.internal.intercept;

import org.jspecify.annotations.NullMarked;
