/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.spring.boot.internal.lock.LeasedMethod;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Maps a lock to the name in its {@code @Leased} annotation, for the meters' {@code lease} tag.
 * Only declared names are returned, so no part of a key can reach a tag. Thread-safe.
 */
public final class LeaseTags implements AopInfrastructureBean {
  private final Map<String, String> byLockName = new ConcurrentHashMap<>();
  private final Map<String, String> byPartBeforeKey = new ConcurrentHashMap<>();

  public void add(LeasedMethod method) {
    (method.hasKey() ? byPartBeforeKey : byLockName).put(method.baseLockName, method.declaredName);
  }

  /** Returns the longest declared name that fits the lock, or "" if there is none. */
  String tagOf(String lockName) {
    String tag = byLockName.get(lockName);
    int colon = lockName.length();
    while (tag == null && (colon = lockName.lastIndexOf(':', colon - 1)) >= 0) {
      tag = byPartBeforeKey.get(lockName.substring(0, colon));
    }
    return tag == null ? "" : tag;
  }

  /** Returns the names in order, so that all instances keep the same ones if there are too many. */
  List<String> tags() {
    return Stream.concat(byLockName.values().stream(), byPartBeforeKey.values().stream())
        .sorted()
        .toList();
  }
}
