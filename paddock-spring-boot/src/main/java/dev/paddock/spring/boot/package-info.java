/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Spring Boot integration. With the starter on the class path, Paddock protects the application's
 * existing Redis caches, or provides a {@link dev.paddock.spring.boot.PaddockCacheManager} if there
 * is no cache manager.
 *
 * <p>{@link dev.paddock.spring.boot.PaddockProperties} lists the settings, and {@link
 * dev.paddock.spring.boot.Leased} runs a method under a lock. For more control, declare beans of
 * type {@link dev.paddock.spring.boot.PaddockCustomizer}, {@link
 * dev.paddock.spring.boot.PaddockCacheCustomizer} or {@link dev.paddock.spring.boot.ValueCodecs}.
 */
@NullMarked
package dev.paddock.spring.boot;

import org.jspecify.annotations.NullMarked;
