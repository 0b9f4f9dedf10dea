/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import static java.util.Objects.requireNonNull;

import dev.paddock.jdbc.OutboxState;
import java.util.function.Supplier;

/** Meters of a transactional outbox. Needs {@code paddock-jdbc}. */
public final class OutboxMetrics {
  private OutboxMetrics() {}

  /**
   * Registers the meters of one outbox. Reading them never queries the database.
   *
   * @param metrics supplies the registry and common tags
   * @param name the value of the tag {@code outbox}
   * @param state usually {@code outbox::state}
   */
  public static void monitor(PaddockMetrics metrics, String name, Supplier<OutboxState> state) {
    requireNonNull(state, "state");
    MeterFactory meters = metrics.meterFactory().withTag("outbox", name);
    meters.registerGauge(
        "paddock.outbox.backlog", "Undelivered rows", null, () -> (double) state.get().backlog());
    meters.registerGauge(
        "paddock.outbox.age",
        "Age of the oldest undelivered row",
        "seconds",
        () -> state.get().oldestAge().toMillis() / 1000.0);
    String delivery = "paddock.outbox.delivery";
    String about = "Deliveries by this process, by outcome";
    meters
        .withTag("outcome", "delivered")
        .registerCounter(delivery, about, () -> (double) state.get().delivered());
    meters
        .withTag("outcome", "repeated")
        .registerCounter(delivery, about, () -> (double) state.get().repeated());
    meters
        .withTag("outcome", "failed")
        .registerCounter(delivery, about, () -> (double) state.get().failures());
  }
}
