/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.manager;

import dev.paddock.spring.boot.internal.Logs;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cache.CacheManager;
import org.springframework.core.env.Environment;

/**
 * Once all beans are there: opens the caches that methods use, and warns of properties without
 * effect.
 */
public final class StartCheck implements SmartInitializingSingleton {
  private static final Log log = Logs.named("PaddockAutoConfiguration");

  private final CacheMethods methods;
  private final CacheManager manager;
  private final Set<String> configured;
  private final Environment environment;

  public StartCheck(
      CacheMethods methods, CacheManager manager, Set<String> configured, Environment environment) {
    this.methods = methods;
    this.manager = manager;
    this.configured = configured;
    this.environment = environment;
  }

  @Override
  public void afterSingletonsInstantiated() {
    methods.caches().forEach(manager::getCache);
    Binder.get(environment)
        .bind("spring.cache.cache-names", Bindable.listOf(String.class))
        .ifBound(names -> names.forEach(manager::getCache));
    methods.check();
    warnOfIdleProperties();
  }

  private void warnOfIdleProperties() {
    for (String cache : methods.caches()) {
      for (String named : configured) {
        if (!configured.contains(cache) && letters(cache).equalsIgnoreCase(letters(named))) {
          log.warn(
              "paddock.caches."
                  + named
                  + ".* has no effect on the cache \""
                  + cache
                  + "\": write paddock.caches["
                  + cache
                  + "].*");
        }
      }
    }
  }

  private static String letters(String name) {
    return name.replaceAll("[^\\p{L}\\p{N}]", "");
  }
}
