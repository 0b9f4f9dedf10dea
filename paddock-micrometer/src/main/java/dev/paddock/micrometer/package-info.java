/**
 * Metrics and tracing with Micrometer. {@link dev.paddock.micrometer.PaddockMetrics} turns events
 * into meters, and {@link dev.paddock.micrometer.PaddockObservations} traces loads.
 *
 * <p>This package also contains a Grafana dashboard, {@code grafana-dashboard.json}, and Prometheus
 * alert rules, {@code prometheus-alerts.yaml}.
 */
@NullMarked
package dev.paddock.micrometer;

import org.jspecify.annotations.NullMarked;
