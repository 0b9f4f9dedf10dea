/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Paddock's own cache manager. */
@NullMarked
package dev.paddock.spring.boot.internal.manager;

import org.jspecify.annotations.NullMarked;
