/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.Cache;
import dev.paddock.Paddock;
import dev.paddock.spring.boot.ProtectionMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One cache's row of the report.
 *
 * @param parts one for each connection factory, and for each name that a manager gives the cache
 * @param adopted false for one of Paddock's own caches
 */
record CacheReport(
    List<Part> parts,
    boolean adopted,
    ProtectionMode protection,
    Map<String, Object> settings,
    Figures figures,
    @Nullable Advice advice) {

  record Part(Paddock paddock, Cache<?, ?> engine) {}

  String protectionName() {
    return protection.name().toLowerCase(Locale.ROOT);
  }

  Map<String, Object> describe() {
    Map<String, Object> all = new LinkedHashMap<>(figures.describe());
    if (advice != null) {
      all.put("advice", Map.of("property", advice.property(), "reason", advice.reason()));
    }
    return all;
  }
}
