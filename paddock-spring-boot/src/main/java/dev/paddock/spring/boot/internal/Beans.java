/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.SimpleCacheErrorHandler;

/**
 * Bean lookups that avoid deadlocks during startup. While one bean initializes, Spring may block
 * other threads that create beans. If the first bean waits for such a thread, both hang.
 */
public final class Beans {
  private Beans() {}

  public static <T> List<T> existingSingletons(
      ConfigurableListableBeanFactory beans, Class<T> type) {
    return Arrays.stream(beans.getBeanNamesForType(type, false, false))
        .filter(beans::containsSingleton)
        .map(name -> beans.getBean(name, type))
        .toList();
  }

  /** Memoizes a lookup without locking, so the lookup may run more than once. */
  public static <T> Supplier<T> memoize(Supplier<T> lookup) {
    AtomicReference<@Nullable T> known = new AtomicReference<>();
    return () -> {
      T found = known.get();
      if (found == null) {
        found = lookup.get();
        known.set(found);
      }
      return found;
    };
  }

  /**
   * Looks up a bean on the startup thread, so that no other thread has to create it later. Returns
   * false if creation fails, as in a dependency cycle. The caller must then repeat the lookup once
   * all singletons exist, so that a permanent failure is reported.
   */
  public static boolean tryCreateEagerly(Supplier<?> lookup) {
    try {
      var _ = lookup.get();
      return true;
    } catch (BeansException e) {
      Logs.of(Beans.class).debug("A bean cannot be created yet", e);
      return false;
    }
  }

  /** Returns the handler that Spring's caching annotations use, which by default throws. */
  public static CacheErrorHandler cacheErrorHandler(BeanFactory beans) {
    CacheInterceptor interceptor = beans.getBeanProvider(CacheInterceptor.class).getIfUnique();
    return interceptor == null ? new SimpleCacheErrorHandler() : interceptor.getErrorHandler();
  }
}
