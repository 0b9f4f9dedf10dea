/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** One caller's load of one key, and which outcomes it may share. */
@NullMarked
package dev.paddock.spring.boot.internal.load;

import org.jspecify.annotations.NullMarked;
