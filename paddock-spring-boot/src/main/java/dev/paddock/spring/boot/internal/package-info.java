/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** What all parts of the Spring integration share. Nothing below this package is API. */
@NullMarked
package dev.paddock.spring.boot.internal;

import org.jspecify.annotations.NullMarked;
