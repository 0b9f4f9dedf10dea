/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** The health indicator and the actuator endpoint. */
@NullMarked
package dev.paddock.spring.boot.internal.actuator;

import org.jspecify.annotations.NullMarked;
