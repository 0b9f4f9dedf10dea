/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Protects the Redis caches that an application already has. */
@NullMarked
package dev.paddock.spring.boot.internal.adopt;

import org.jspecify.annotations.NullMarked;
