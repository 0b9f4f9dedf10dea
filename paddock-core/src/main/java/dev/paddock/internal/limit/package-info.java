/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Limits on how many loads run at once, in one process and across the fleet. */
@NullMarked
package dev.paddock.internal.limit;

import org.jspecify.annotations.NullMarked;
