/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.core.MethodClassKey;
import org.springframework.util.StringUtils;

/** Reports annotated methods to {@link CacheMethods}, unless they name another cache manager. */
public final class RecordingCacheOperationSource implements CacheOperationSource {
  private static final Set<String> MANAGER_BEAN_NAMES =
      Set.of("cacheManager", "paddockCacheManager");

  private final CacheOperationSource source;
  private final CacheMethods methods;
  private final Set<MethodClassKey> recordedMethods = ConcurrentHashMap.newKeySet();

  public RecordingCacheOperationSource(CacheOperationSource source, CacheMethods methods) {
    this.source = source;
    this.methods = methods;
  }

  @Override
  public boolean isCandidateClass(Class<?> targetClass) {
    return source.isCandidateClass(targetClass);
  }

  @Override
  public @Nullable Collection<CacheOperation> getCacheOperations(
      Method method, @Nullable Class<?> targetClass) {
    Collection<CacheOperation> operations = source.getCacheOperations(method, targetClass);
    MethodClassKey key = new MethodClassKey(method, targetClass);
    if (operations != null && !recordedMethods.contains(key)) {
      methods.registerMethod(
          method,
          targetClass == null ? method.getDeclaringClass() : targetClass,
          operations.stream().filter(operation -> usesPaddockManager(operation)).toList());
      recordedMethods.add(key);
    }
    return operations;
  }

  public static boolean usesPaddockManager(CacheOperation operation) {
    return !StringUtils.hasText(operation.getCacheManager())
        || MANAGER_BEAN_NAMES.contains(operation.getCacheManager());
  }
}
