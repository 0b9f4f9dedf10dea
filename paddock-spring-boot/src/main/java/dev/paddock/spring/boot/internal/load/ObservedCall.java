/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.WaitObserver;
import dev.paddock.internal.async.Completions;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;

/**
 * Traces a call with Micrometer observations, whose names and key values follow those of {@code
 * PaddockObservations}. They never include the cache key, which may be a token.
 */
@SuppressWarnings("try") // Scopes are only opened and closed.
final class ObservedCall extends CallTrace {
  private static final String LOAD = "paddock.spring.loader";
  private static final String WAIT = "paddock.waiter";

  private final ObservationRegistry registry;
  private final Tracer tracer;
  private final @Nullable Observation parent;

  /** The caller's span, which need not belong to an observation. */
  private final @Nullable Span parentSpan;

  private volatile @Nullable Observation load;

  private ObservedCall(
      ObservationRegistry registry,
      Tracer tracer,
      @Nullable Observation parent,
      @Nullable Span parentSpan) {
    this.registry = registry;
    this.tracer = tracer;
    this.parent = parent;
    this.parentSpan = parentSpan;
  }

  /** Without a tracer, observations would only add timers that nobody has asked for. */
  static Supplier<CallTrace> sourceIn(BeanFactory beans) {
    Tracer tracer = beans.getBeanProvider(Tracer.class).getIfUnique();
    ObservationRegistry registry =
        tracer == null || tracer.equals(Tracer.NOOP)
            ? null
            : beans.getBeanProvider(ObservationRegistry.class).getIfUnique();
    if (tracer == null || registry == null) {
      return () -> NONE;
    }
    return () ->
        new ObservedCall(registry, tracer, registry.getCurrentObservation(), tracer.currentSpan());
  }

  @Override
  CallTrace subscribing(@Nullable Object observation) {
    return observation instanceof Observation subscriber && !subscriber.equals(parent)
        ? new ObservedCall(registry, tracer, subscriber, null)
        : new ObservedCall(registry, tracer, parent, parentSpan);
  }

  @Override
  public WaitObserver waits(String cache) {
    return () -> {
      Observation wait = start(WAIT, "wait for ", cache);
      return end -> stop(wait, end.name().toLowerCase(Locale.ROOT));
    };
  }

  @Override
  public <T, E extends Exception> @Nullable T load(String cache, Body<T, E> method) throws E {
    Observation observation = start(LOAD, "load ", cache);
    T value = run(observation, method);
    stop(observation, "loaded");
    return value;
  }

  @Override
  public CompletableFuture<@Nullable Object> loadAsync(
      String cache, Supplier<CompletableFuture<@Nullable Object>> method) {
    Observation observation = start(LOAD, "load ", cache);
    load = observation.isNoop() ? null : observation;
    return requireNonNull(run(observation, method::get))
        .whenComplete(
            (value, failure) -> {
              if (failure == null) {
                stop(observation, "loaded");
              } else {
                fail(observation, failure);
              }
            });
  }

  @Override
  public @Nullable Object loadObservation() {
    return load;
  }

  /**
   * A wait may start on another caller's thread, and Micrometer prefers a thread's current span to
   * the parent observation. So the caller's span is made current first.
   */
  private Observation start(String name, String verb, String cache) {
    try (Tracer.SpanInScope scope = tracer.withSpan(parentSpan)) {
      Observation observation =
          Observation.createNotStarted(name, registry)
              .contextualName(verb + cache)
              .lowCardinalityKeyValue("cache", cache);
      if (!observation.isNoop()) {
        observation.getContext().setParentObservation(parent);
      }
      return observation.start();
    }
  }

  /** The scope of a disabled observation would hide the caller's from the method. */
  private static <T, E extends Exception> @Nullable T run(
      Observation observation, Body<T, E> method) throws E {
    if (observation.isNoop()) {
      return method.run();
    }
    try (Observation.Scope scope = observation.openScope()) {
      return method.run();
    } catch (Throwable e) {
      fail(observation, e);
      throw e;
    }
  }

  private static void fail(Observation observation, Throwable failure) {
    Throwable cause = Outcome.original(Completions.unwrap(failure));
    if (cause instanceof CancellationException) {
      stop(observation, "cancelled");
    } else {
      stop(observation.error(cause), "failed");
    }
  }

  private static void stop(Observation observation, String end) {
    observation.lowCardinalityKeyValue("end", end).stop();
  }
}
