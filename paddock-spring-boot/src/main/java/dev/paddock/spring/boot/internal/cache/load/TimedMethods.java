/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.MethodClassKey;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * Finds the cached methods whose calls Resilience4j times. Its advice surrounds the cache, so it
 * counts every waiter of one stuck load as a slow or failed call.
 */
final class TimedMethods {
  private static final List<String> ANNOTATIONS =
      List.of(
          "io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker",
          "io.github.resilience4j.timelimiter.annotation.TimeLimiter");
  private static final boolean HAS_RESILIENCE4J =
      ClassUtils.isPresent(ANNOTATIONS.get(0), TimedMethods.class.getClassLoader());
  private static final Map<MethodClassKey, Boolean> BY_METHOD = new ConcurrentReferenceHashMap<>();

  private TimedMethods() {}

  static boolean isTimed(Method method, Object target) {
    if (!HAS_RESILIENCE4J) {
      return false;
    }
    Class<?> type = AopProxyUtils.ultimateTargetClass(target);
    return requireNonNull(
        BY_METHOD.computeIfAbsent(
            new MethodClassKey(method, type),
            key -> isTimed(method) || isTimed(AopUtils.getMostSpecificMethod(method, type))));
  }

  private static boolean isTimed(Method method) {
    return isAnnotated(method) || isAnnotated(method.getDeclaringClass());
  }

  private static boolean isAnnotated(AnnotatedElement element) {
    return Arrays.stream(element.getAnnotations())
        .anyMatch(annotation -> ANNOTATIONS.contains(annotation.annotationType().getName()));
  }
}
