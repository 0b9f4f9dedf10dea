/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.SpringFeatures;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.SpringProperties;
import org.springframework.util.ConcurrentReferenceHashMap;

/** How a cacheable method delivers its result. */
public enum ReturnKind {
  BLOCKING,
  FUTURE,
  PUBLISHER,
  SUSPENDING,

  /** An async result that is not protected, because Spring does not reliably cache its value. */
  UNSUPPORTED;

  private static final Map<Method, ReturnKind> BY_METHOD = new ConcurrentReferenceHashMap<>();

  public static ReturnKind of(Method method) {
    return requireNonNull(BY_METHOD.computeIfAbsent(method, ReturnKind::classify));
  }

  private static ReturnKind classify(Method method) {
    Class<?> type = method.getReturnType();
    if (KotlinDetector.isSuspendingFunction(method)) {
      Type continuation = method.getGenericParameterTypes()[method.getParameterCount() - 1];
      boolean returnsFlow = continuation.getTypeName().contains("kotlinx.coroutines.flow.Flow<");
      return SpringFeatures.ADAPTS_SUSPEND_FUNCTIONS && !returnsFlow ? SUSPENDING : UNSUPPORTED;
    }
    if (type == CompletableFuture.class) {
      return FUTURE;
    }
    if (Future.class.isAssignableFrom(type)) {
      return UNSUPPORTED;
    }
    if (ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) == null) {
      return BLOCKING;
    }
    if (SpringProperties.getFlag(CacheAspectSupport.IGNORE_REACTIVESTREAMS_PROPERTY_NAME)) {
      return UNSUPPORTED;
    }
    return PUBLISHER;
  }
}
