/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import static java.util.Objects.requireNonNull;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

final class MeterFactory {
  /** The tag value for any store operation or lock that gets no tag value of its own. */
  static final String OTHER_TAG_VALUE = "other";

  private static final Duration[] TIMER_BUCKETS = {
    Duration.ofMillis(1),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(25),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(250),
    Duration.ofMillis(500),
    Duration.ofSeconds(1),
    Duration.ofMillis(2_500),
    Duration.ofSeconds(5),
    Duration.ofSeconds(10),
    Duration.ofSeconds(30),
    Duration.ofMinutes(2)
  };

  private final MeterRegistry registry;
  private final Tags tags;
  private final boolean publishesHistograms;

  MeterFactory(MeterRegistry registry, Tags tags, boolean publishesHistograms) {
    this.registry = registry;
    this.tags = tags;
    this.publishesHistograms = publishesHistograms;
  }

  MeterFactory withTag(String key, String value) {
    return new MeterFactory(registry, tags.and(key, value), publishesHistograms);
  }

  Counter counter(String name, String description) {
    return Counter.builder(name).description(description).tags(tags).register(registry);
  }

  Counter counter(String name, String description, String key, String value) {
    return withTag(key, value).counter(name, description);
  }

  Counter counter(String name, String description, String key, Enum<?> value) {
    return counter(name, description, key, lowerCase(value.name()));
  }

  Timer timer(String name, String description) {
    Timer.Builder builder = Timer.builder(name).description(description).tags(tags);
    if (publishesHistograms) {
      builder.serviceLevelObjectives(TIMER_BUCKETS);
    }
    return builder.register(registry);
  }

  Timer timer(String name, String description, String key, String value) {
    return withTag(key, value).timer(name, description);
  }

  Timer timer(String name, String description, String key, Enum<?> value) {
    return timer(name, description, key, lowerCase(value.name()));
  }

  /**
   * Registers a distribution summary. The bucket boundaries are integers, because Micrometer rounds
   * each value up before it picks a bucket.
   */
  DistributionSummary summary(String name, String description, String unit, int... buckets) {
    DistributionSummary.Builder builder =
        DistributionSummary.builder(name).description(description).baseUnit(unit).tags(tags);
    if (publishesHistograms) {
      builder.serviceLevelObjectives(Arrays.stream(buckets).asDoubleStream().toArray());
    }
    return builder.register(registry);
  }

  void registerGauge(String name, String description, AtomicInteger value) {
    Gauge.builder(name, value, AtomicInteger::get)
        .description(description)
        .tags(tags)
        .strongReference(true)
        .register(registry);
  }

  void registerGauge(String name, String description, @Nullable String unit, DoubleSupplier value) {
    Gauge.builder(name, value::getAsDouble)
        .description(description)
        .baseUnit(unit)
        .tags(tags)
        .register(registry);
  }

  void registerCounter(String name, String description, DoubleSupplier value) {
    // Micrometer holds the observed object only weakly. Pass the registry as a stand-in, because
    // the registry is not garbage-collected while the counter is in use.
    FunctionCounter.builder(name, registry, ignored -> value.getAsDouble())
        .description(description)
        .tags(tags)
        .register(registry);
  }

  static <E extends Enum<E>, M> Map<E, M> createPerConstant(Class<E> values, Function<E, M> meter) {
    Map<E, M> all = new EnumMap<>(values);
    for (E value : values.getEnumConstants()) {
      all.put(value, meter.apply(value));
    }
    return all;
  }

  static <M> Map<String, M> createPerName(String[] names, Function<String, M> meter) {
    Map<String, M> all = new HashMap<>();
    for (String name : names) {
      all.put(name.toUpperCase(Locale.ROOT), meter.apply(name));
    }
    return all;
  }

  static <E extends Enum<E>, M> M meterFor(Map<E, M> meters, E value) {
    return requireNonNull(meters.get(value));
  }

  static <M> M meterForNameOrOther(Map<String, M> meters, String name) {
    @Nullable M meter = meters.get(name);
    return meter != null
        ? meter
        : requireNonNull(meters.get(OTHER_TAG_VALUE.toUpperCase(Locale.ROOT)));
  }

  /** Replaces a negative duration with zero, because timers drop negative values. */
  static Duration atLeastZero(Duration duration) {
    return duration.isNegative() ? Duration.ZERO : duration;
  }

  static String lowerCase(String name) {
    return name.toLowerCase(Locale.ROOT);
  }
}
