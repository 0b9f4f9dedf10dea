/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Holds only {@code PlainAsideAutoConfiguration}, which cannot move because applications may
 * exclude it by name. The code of cache-aside is in {@code aside}.
 */
@NullMarked
package dev.paddock.spring.boot.internal.template;

import org.jspecify.annotations.NullMarked;
