/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The parts that {@code PaddockAutoConfiguration} imports. They have no {@code @Configuration},
 * because a component scan would then register them even if Paddock is disabled.
 */
@NullMarked
package dev.paddock.spring.boot.internal.config;

import org.jspecify.annotations.NullMarked;
