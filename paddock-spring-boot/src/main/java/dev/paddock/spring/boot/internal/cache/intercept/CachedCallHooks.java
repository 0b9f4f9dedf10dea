/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheOperationInvoker;

/** Wraps each call of a cache-annotated method, so that the outbox can record its writes. */
public interface CachedCallHooks {
  @Nullable Object aroundCall(CachedCall call, CacheOperationInvoker execution);

  void aroundCachePut(CachedCall call, Cache cache, Object key, Runnable put);
}
