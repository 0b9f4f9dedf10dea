/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Leased methods and the lock adapters. */
@NullMarked
package dev.paddock.spring.boot.internal.lock;

import org.jspecify.annotations.NullMarked;
