/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.spring.boot.internal.Logs;
import java.util.List;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.env.Environment;

/** Warns if Paddock's cache manager has replaced a Spring Boot manager that was configured. */
public final class ReplacedManager {
  private ReplacedManager() {}

  public static void warnIfConfigured(ListableBeanFactory beans, Environment environment) {
    List<String> sources = RedisCacheSettings.configurationSources(beans, environment);
    if (sources.isEmpty()) {
      return;
    }
    Logs.named("ReplacedManager")
        .warn(
            "Paddock's own cache manager has replaced Spring's RedisCacheManager, which this"
                + " application configures with "
                + String.join(", ", sources)
                + ". The TTL, the prefix and the switch for null values still apply, but:"
                + "\n  Keys are name:key instead of name::key, and values have Paddock's format, so"
                + " instances with Spring's manager share no values or evictions with this one."
                + "\n  Results are not cached inside a transaction unless it is read-only at READ"
                + " COMMITTED, and puts and evictions wait for the commit."
                + "\n  By default, a value without a TTL expires after 5 minutes, and a null after"
                + " at most 30 seconds."
                + "\nTo keep Spring's manager, which Paddock then protects, set"
                + " spring.cache.type=redis");
  }
}
