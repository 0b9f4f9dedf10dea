/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.loader.WaitObserver;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.handler.TracingObservationHandler.TracingContext;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;

/**
 * Traces a call with spans, whose tags follow those of {@code PaddockObservations}. Spans never
 * include the cache key, which may be a secret. This class starts no observation, so that the tags
 * which the cached method adds still reach its caller's observation.
 */
@SuppressWarnings("try") // Scopes are only opened and closed.
final class MicrometerCallTrace extends CallTrace {
  private static final String LOAD_OBSERVATION_NAME = "paddock.spring.loader";
  private static final String WAIT_OBSERVATION_NAME = "paddock.waiter";

  private final ObservationRegistry registry;
  private final Tracer tracer;
  private final @Nullable Span parent;

  private MicrometerCallTrace(ObservationRegistry registry, Tracer tracer, @Nullable Span parent) {
    this.registry = registry;
    this.tracer = tracer;
    this.parent = parent;
  }

  static Supplier<CallTrace> tracingSupplier(BeanFactory beans) {
    Tracer tracer = beans.getBeanProvider(Tracer.class).getIfUnique();
    ObservationRegistry registry =
        tracer == null || tracer.equals(Tracer.NOOP)
            ? null
            : beans.getBeanProvider(ObservationRegistry.class).getIfUnique();
    if (tracer == null || registry == null) {
      return () -> NONE;
    }
    return () -> new MicrometerCallTrace(registry, tracer, tracer.currentSpan());
  }

  @Override
  CallTrace forSubscriber(@Nullable Object observation) {
    TracingContext tracing =
        observation instanceof Observation subscriber
            ? subscriber.getContextView().get(TracingContext.class)
            : null;
    return tracing == null ? this : new MicrometerCallTrace(registry, tracer, tracing.getSpan());
  }

  @Override
  public WaitObserver newWaitObserver(String cache) {
    return () -> {
      Span wait = startSpan(WAIT_OBSERVATION_NAME, "wait for ", cache);
      return end -> {
        if (wait != null) {
          endSpan(wait, end.name().toLowerCase(Locale.ROOT));
        }
      };
    };
  }

  @Override
  public <T, E extends Exception> @Nullable T traceLoad(String cache, MethodBody<T, E> method)
      throws E {
    Span span = startSpan(LOAD_OBSERVATION_NAME, "load ", cache);
    if (span == null) {
      return method.run();
    }
    T value = runInSpan(span, method);
    endSpan(span, "loaded");
    return value;
  }

  @Override
  public CompletableFuture<@Nullable Object> traceLoadAsync(
      String cache, Supplier<CompletableFuture<@Nullable Object>> method) {
    Span span = startSpan(LOAD_OBSERVATION_NAME, "load ", cache);
    if (span == null) {
      return method.get();
    }
    return requireNonNull(runInSpan(span, method::get))
        .whenComplete((value, failure) -> {
          if (failure == null) {
            endSpan(span, "loaded");
          } else {
            endSpanWithFailure(span, failure);
          }
        });
  }

  /** Returns null if there is no parent span, or observations of this name are disabled. */
  private @Nullable Span startSpan(String name, String verb, String cache) {
    if (parent == null || Observation.createNotStarted(name, registry).isNoop()) {
      return null;
    }
    Span span = tracer.nextSpan(parent);
    return span == null ? null : span.name(verb + cache).tag("cache", cache).start();
  }

  private <T, E extends Exception> @Nullable T runInSpan(Span span, MethodBody<T, E> method)
      throws E {
    try (Tracer.SpanInScope scope = tracer.withSpan(span)) {
      return method.run();
    } catch (Throwable e) {
      endSpanWithFailure(span, e);
      throw e;
    }
  }

  private static void endSpanWithFailure(Span span, Throwable failure) {
    Throwable cause = SharedLoad.unwrapFailure(FutureErrors.unwrap(failure));
    if (cause instanceof CancellationException) {
      endSpan(span, "cancelled");
    } else {
      endSpan(span.error(cause), "failed");
    }
  }

  private static void endSpan(Span span, String end) {
    span.tag("end", end).end();
  }
}
