/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Cache-aside on a {@code RedisTemplate}.
 *
 * <p>{@code TemplateAsideFactory} is the factory, {@code TemplateKey} reads one value, {@code
 * TemplateKeyWriter} changes it, and {@code TemplateRevoker} revokes leases.
 */
@NullMarked
package dev.paddock.spring.boot.internal.aside;

import org.jspecify.annotations.NullMarked;
