/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache;

/** Marks Paddock's own cache manager and its caches, so that adoption skips them. */
public interface OwnCacheMarker {}
