/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The parts that {@code PaddockAutoConfiguration} imports. They have no {@code @Configuration}, so
 * that a component scan cannot register them without its conditions.
 */
@NullMarked
package dev.paddock.spring.boot.internal.config;

import org.jspecify.annotations.NullMarked;
