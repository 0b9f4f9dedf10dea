/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.declaration;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodParameter;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;

/** The results of skipped calls: null, or an empty {@code Optional}, future or publisher. */
public final class EmptyResults {
  private EmptyResults() {}

  /** Returns whether the method's declared type allows the result of a skipped call. */
  public static boolean areAllowedBy(Method method) {
    // For a suspend function, this describes the result that Kotlin's callers see.
    MethodParameter result = new MethodParameter(method, -1);
    Class<?> type = result.getParameterType();
    if (type == void.class) {
      return true;
    }
    ReactiveAdapter adapter = ReactiveAdapterRegistry.getSharedInstance().getAdapter(type);
    if (KotlinDetector.isSuspendingFunction(method)) {
      // A skipped suspend function returns an empty Flow, but null instead of an empty Optional.
      return (adapter != null && adapter.isMultiValue())
          || (type != Optional.class && isNullable(result));
    }
    if (type == Optional.class
        || type == Future.class
        || CompletionStage.class.isAssignableFrom(type)) {
      return true;
    }
    return adapter != null ? adapter.supportsEmpty() : isNullable(result);
  }

  private static boolean isNullable(MethodParameter result) {
    boolean declaresNullness =
        KotlinDetector.isKotlinReflectPresent()
            && KotlinDetector.isKotlinType(result.getDeclaringClass());
    return declaresNullness ? result.isOptional() : !result.getParameterType().isPrimitive();
  }
}
