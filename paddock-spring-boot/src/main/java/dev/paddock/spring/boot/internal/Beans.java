/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import java.util.Arrays;
import java.util.List;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Looks beans up without side effects. */
public final class Beans {
  private Beans() {}

  /** Returns the singletons of a type without creating lazy ones. */
  public static <T> List<T> existing(ConfigurableListableBeanFactory beans, Class<T> type) {
    return Arrays.stream(beans.getBeanNamesForType(type, false, false))
        .filter(beans::containsSingleton)
        .map(name -> beans.getBean(name, type))
        .toList();
  }
}
