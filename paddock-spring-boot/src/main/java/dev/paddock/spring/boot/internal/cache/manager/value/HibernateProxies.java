/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

import static java.util.Objects.requireNonNull;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Unwraps Hibernate proxies without depending on Hibernate and without running a query. */
final class HibernateProxies {
  private HibernateProxies() {}

  /** Returns the entity behind an initialized proxy, and any other loaded value unchanged. */
  static Object unwrap(Object value) {
    String name = value.getClass().getName();
    if (!name.startsWith("org.hibernate.collection.") && !name.contains("$HibernateProxy")) {
      return value;
    }
    if (!(Boolean) invokeHibernateMethod("isInitialized", value)) {
      throw new UnsupportedValueException.LazyAssociation(value.getClass());
    }
    return invokeHibernateMethod("unproxy", value);
  }

  private static Object invokeHibernateMethod(String method, Object value) {
    Class<?> hibernate =
        ClassUtils.resolveClassName("org.hibernate.Hibernate", value.getClass().getClassLoader());
    return requireNonNull(
        ReflectionUtils.invokeMethod(
            ClassUtils.getMethod(hibernate, method, Object.class), null, value));
  }
}
