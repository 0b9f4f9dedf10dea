/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Reaches Redis through the application's connection factory or its settings. */
@NullMarked
package dev.paddock.spring.boot.internal.connection;

import org.jspecify.annotations.NullMarked;
