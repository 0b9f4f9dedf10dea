/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** A Spring Boot application with one cached method. It imports nothing from Paddock. */
@NullMarked
package dev.paddock.examples.blog;

import org.jspecify.annotations.NullMarked;
