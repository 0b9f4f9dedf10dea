/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Registers native image reflection hints for the return types of methods whose results are cached,
 * and for record parameters, which become keys.
 */
final class CachedTypesProcessor implements BeanRegistrationAotProcessor {
  private static final AnnotationCacheOperationSource OPERATION_SOURCE =
      new AnnotationCacheOperationSource(false);

  CachedTypesProcessor() {}

  @Override
  public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean bean) {
    Class<?> type = ClassUtils.getUserClass(bean.getBeanClass());
    Set<Type> types = new LinkedHashSet<>();
    for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
      if (storesResult(OPERATION_SOURCE.getCacheOperations(method, type))) {
        Type value = CacheMethods.valueType(method, type);
        if (value != null) {
          types.add(value);
        }
        for (Class<?> parameter : method.getParameterTypes()) {
          if (parameter.isRecord()) {
            types.add(parameter);
          }
        }
      }
    }
    if (types.isEmpty()) {
      return null;
    }
    return (generation, code) -> {
      RuntimeHints hints = generation.getRuntimeHints();
      new BindingReflectionHintsRegistrar()
          .registerReflectionHints(hints.reflection(), types.toArray(Type[]::new));
      // Register the Cache proxy that PrefixTagProxy creates.
      hints.proxies().registerJdkProxy(dev.paddock.Cache.class);
    };
  }

  private static boolean storesResult(@Nullable Collection<CacheOperation> operations) {
    return operations != null
        && operations.stream()
            .anyMatch(o -> o instanceof CacheableOperation || o instanceof CachePutOperation);
  }
}
