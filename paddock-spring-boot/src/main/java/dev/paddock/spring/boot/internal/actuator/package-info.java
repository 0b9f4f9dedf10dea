/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** The health indicator, the actuator endpoint and the cache report. */
@NullMarked
package dev.paddock.spring.boot.internal.actuator;

import org.jspecify.annotations.NullMarked;
