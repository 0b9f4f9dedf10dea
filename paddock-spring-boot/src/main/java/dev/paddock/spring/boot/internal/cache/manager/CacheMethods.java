/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/** Records the value types and the cacheable methods of each cache. Thread-safe. */
public final class CacheMethods {
  private final Map<String, MultiTypeCodec> codecsByCache = new ConcurrentHashMap<>();
  private final Map<String, Set<String>> methodNamesByCache = new ConcurrentHashMap<>();

  public MultiTypeCodec getOrAddCodec(String cache) {
    return codecsByCache.computeIfAbsent(cache, MultiTypeCodec::new);
  }

  Set<String> cacheNames() {
    return Set.copyOf(codecsByCache.keySet());
  }

  void createCodecs() {
    codecsByCache.values().forEach(MultiTypeCodec::createCodecs);
  }

  boolean isCacheableIn(String cache, String method) {
    return methodNamesByCache.getOrDefault(cache, Set.of()).contains(method);
  }

  String describeMethods(String cache) {
    Set<String> names = new TreeSet<>(methodNamesByCache.getOrDefault(cache, Set.of()));
    return names.isEmpty() ? "its loaders" : String.join(", ", names);
  }

  void registerMethod(Method method, Class<?> target, Collection<CacheOperation> operations) {
    String name = ClassUtils.getUserClass(target).getName() + "." + method.getName();
    for (CacheOperation operation : operations) {
      boolean cacheable = operation instanceof CacheableOperation;
      if (!cacheable && !(operation instanceof CachePutOperation)) {
        continue;
      }
      for (String cache : operation.getCacheNames()) {
        Type type = valueType(method, target);
        if (type != null) {
          getOrAddCodec(cache).declare(type, name);
        }
        if (cacheable) {
          getOrAddMethodNames(cache).add(name);
          // Spring may name a transaction after the declaring class, so add that name too.
          getOrAddMethodNames(cache)
              .add(method.getDeclaringClass().getName() + "." + method.getName());
        }
      }
    }
  }

  private Set<String> getOrAddMethodNames(String cache) {
    return methodNamesByCache.computeIfAbsent(cache, c -> ConcurrentHashMap.newKeySet());
  }

  /**
   * Returns the type that Spring caches for a method, or null if there is none. It unwraps futures,
   * publishers, optionals and the results of Kotlin suspend functions.
   */
  public static @Nullable Type valueType(Method method, Class<?> target) {
    Type declared =
        GenericTypeResolver.resolveType(
            KotlinDetector.isSuspendingFunction(method)
                ? kotlinSuspendResultType(method)
                : method.getGenericReturnType(),
            target);
    Class<?> raw = ResolvableType.forType(declared).toClass();
    if (raw == void.class || raw == Void.class) {
      return null;
    }
    if (CompletionStage.class.isAssignableFrom(raw)) {
      declared = typeArgument(declared, CompletionStage.class);
    } else {
      ReactiveAdapter adapter = reactiveAdapterFor(raw);
      if (adapter != null && adapter.isNoValue()) {
        return null;
      }
      if (adapter != null) {
        declared = typeArgument(declared, raw);
        if (adapter.isMultiValue()) {
          return ResolvableType.forClassWithGenerics(List.class, ResolvableType.forType(declared))
              .getType();
        }
      }
    }
    if (ResolvableType.forType(declared).toClass() == java.util.Optional.class) {
      declared = typeArgument(declared, java.util.Optional.class);
    }
    if (declared == Void.class) {
      return null;
    }
    return declared instanceof Class<?> type && type.isPrimitive()
        ? ClassUtils.resolvePrimitiveIfNecessary(type)
        : declared;
  }

  private static Type kotlinSuspendResultType(Method method) {
    Type[] parameters = method.getGenericParameterTypes();
    Type result = typeArgument(parameters[parameters.length - 1], Object.class);
    return result instanceof WildcardType wildcard && wildcard.getLowerBounds().length == 1
        ? wildcard.getLowerBounds()[0]
        : result;
  }

  private static @Nullable ReactiveAdapter reactiveAdapterFor(Class<?> raw) {
    return ReactiveAdapterRegistry.getSharedInstance().hasAdapters()
        ? ReactiveAdapterRegistry.getSharedInstance().getAdapter(raw)
        : null;
  }

  private static Type typeArgument(Type type, Class<?> supertype) {
    if (type instanceof ParameterizedType parameterized
        && parameterized.getActualTypeArguments().length == 1) {
      return parameterized.getActualTypeArguments()[0];
    }
    ResolvableType found = ResolvableType.forType(type).as(supertype).getGeneric(0);
    return found.equals(ResolvableType.NONE) ? Object.class : found.getType();
  }
}
