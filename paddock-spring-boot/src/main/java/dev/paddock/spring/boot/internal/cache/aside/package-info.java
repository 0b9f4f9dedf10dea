/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Cache-aside on a {@code RedisTemplate} or a Spring cache.
 *
 * <p>{@code TemplateAsideFactory} is the factory, {@code TemplateKey} reads one value, {@code
 * TemplateKeyWriter} changes it, and {@code TemplateRevoker} revokes leases.
 *
 * <p>{@code SpringCacheAside} works on a Spring cache, whose keys {@code SpringCachePage} reads.
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.aside;

import org.jspecify.annotations.NullMarked;
