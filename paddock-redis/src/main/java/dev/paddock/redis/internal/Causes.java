/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

public final class Causes {
  private Causes() {}

  /**
   * Lists a failure and its causes, and then their suppressed exceptions, without duplicates. A
   * client that tries several addresses or nodes reports all but one failure as suppressed.
   */
  public static List<Throwable> of(Throwable failure) {
    List<Throwable> chain = new ArrayList<>();
    addCauses(failure, chain);
    for (Throwable each : List.copyOf(chain)) {
      for (Throwable suppressed : each.getSuppressed()) {
        addCauses(suppressed, chain);
      }
    }
    return chain;
  }

  private static void addCauses(Throwable first, List<Throwable> chain) {
    for (Throwable each = first; each != null && !chain.contains(each); each = each.getCause()) {
      chain.add(each);
    }
  }

  public static <T extends Throwable> @Nullable T firstOfType(
      List<Throwable> chain, Class<T> type) {
    for (Throwable each : chain) {
      if (type.isInstance(each)) {
        return type.cast(each);
      }
    }
    return null;
  }
}
