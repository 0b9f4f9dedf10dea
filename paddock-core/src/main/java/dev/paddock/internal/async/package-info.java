/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */

/** Helpers for futures and for work on other threads, which all of Paddock's modules share. */
@NullMarked
package dev.paddock.internal.async;

import org.jspecify.annotations.NullMarked;
