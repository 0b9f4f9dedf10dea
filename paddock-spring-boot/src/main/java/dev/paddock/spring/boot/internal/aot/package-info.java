/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Runtime hints for native images. */
@NullMarked
package dev.paddock.spring.boot.internal.aot;

import org.jspecify.annotations.NullMarked;
