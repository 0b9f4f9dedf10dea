/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cache.CacheManager;
import org.springframework.core.env.Environment;

/** Creates the caches of annotated methods, and their codecs, once all singletons exist. */
public final class CacheInitializer implements SmartInitializingSingleton {

  private final CacheMethods methods;
  private final ObjectProvider<? extends CacheManager> ownManager;
  private final Environment environment;

  public CacheInitializer(
      CacheMethods methods,
      ObjectProvider<? extends CacheManager> ownManager,
      Environment environment) {
    this.methods = methods;
    this.ownManager = ownManager;
    this.environment = environment;
  }

  @Override
  public void afterSingletonsInstantiated() {
    // A test may have replaced the manager with a mock.
    ownManager.ifAvailable(this::createCaches);
  }

  private void createCaches(CacheManager manager) {
    methods.cacheNames().forEach(manager::getCache);
    Binder.get(environment)
        .bind("spring.cache.cache-names", Bindable.listOf(String.class))
        .ifBound(names -> names.forEach(manager::getCache));
    methods.createCodecs();
  }
}
