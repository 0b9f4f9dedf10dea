/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import dev.paddock.spring.boot.internal.cache.ReturnKind;
import dev.paddock.spring.boot.internal.cache.manager.RecordingCacheOperationSource;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.core.MethodClassKey;
import org.springframework.util.StringUtils;

/**
 * Sets {@code sync=true} on cacheable methods where Spring allows it. If the application subclasses
 * the cache interceptor, Paddock cannot replace it, and relies on {@code sync} to protect its own
 * caches. For reactive methods, {@code ReactorContextInterceptor} keeps the subscriber's context.
 */
final class SyncCacheOperationSource implements CacheOperationSource {
  private final CacheOperationSource source;
  private final Map<MethodClassKey, Collection<CacheOperation>> syncOperationsByMethod =
      new ConcurrentHashMap<>();

  SyncCacheOperationSource(CacheOperationSource source) {
    this.source = source;
  }

  @Override
  public @Nullable Collection<CacheOperation> getCacheOperations(
      Method method, @Nullable Class<?> targetClass) {
    Collection<CacheOperation> operations = source.getCacheOperations(method, targetClass);
    if (operations != null
        && operations.size() == 1
        && operations.iterator().next() instanceof CacheableOperation only
        && only.getCacheNames().size() == 1
        && !StringUtils.hasText(only.getUnless())
        && only.getCacheResolver().isEmpty()
        && RecordingCacheOperationSource.usesPaddockManager(only)
        && ReturnKind.of(method) != ReturnKind.UNSUPPORTED) {
      return syncOperationsByMethod.computeIfAbsent(
          new MethodClassKey(method, targetClass), key -> List.of(withSync(only)));
    }
    return operations;
  }

  private static CacheOperation withSync(CacheableOperation operation) {
    CacheableOperation.Builder builder = new CacheableOperation.Builder();
    builder.setName(operation.getName());
    builder.setCacheNames(operation.getCacheNames().toArray(new String[0]));
    builder.setKey(operation.getKey());
    builder.setKeyGenerator(operation.getKeyGenerator());
    builder.setCacheManager(operation.getCacheManager());
    builder.setCondition(operation.getCondition());
    builder.setSync(true);
    return builder.build();
  }
}
