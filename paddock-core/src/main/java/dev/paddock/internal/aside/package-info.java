/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */

/** Cache-aside on an application's own keys: a front on {@code claim}, for Java and Spring. */
@NullMarked
package dev.paddock.internal.aside;

import org.jspecify.annotations.NullMarked;
