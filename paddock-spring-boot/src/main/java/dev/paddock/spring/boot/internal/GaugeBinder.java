/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import dev.paddock.Paddock;
import dev.paddock.PaddockListener;
import dev.paddock.jdbc.OutboxState;
import dev.paddock.micrometer.OutboxMetrics;
import dev.paddock.micrometer.PaddockMetrics;
import java.util.List;
import java.util.function.Supplier;

/** Registers Paddock's and the outbox's gauges, if {@code paddock-micrometer} is in use. */
public final class GaugeBinder {
  private static final String METRICS_CLASS_NAME = "dev.paddock.micrometer.PaddockMetrics";

  private GaugeBinder() {}

  public static void registerGauges(List<PaddockListener> listeners, Paddock paddock) {
    for (PaddockListener listener : metricsListeners(listeners)) {
      ((PaddockMetrics) listener).monitor(paddock);
    }
  }

  public static void registerGauges(
      List<PaddockListener> listeners, String name, Supplier<OutboxState> state) {
    for (PaddockListener listener : metricsListeners(listeners)) {
      OutboxMetrics.monitor((PaddockMetrics) listener, name, state);
    }
  }

  /** Finds the metrics listeners by class name, because their module is optional. */
  private static List<PaddockListener> metricsListeners(List<PaddockListener> listeners) {
    return listeners.stream()
        .filter(each -> each.getClass().getName().equals(METRICS_CLASS_NAME))
        .toList();
  }
}
