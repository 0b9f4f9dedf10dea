/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import dev.paddock.internal.cache.loader.WaitObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Records one call's load and waits as spans. This base class is the no-op version; {@link
 * MicrometerCallTrace} does the recording.
 *
 * <p>Inside the method, {@code Tracer.currentSpan()} is the load span, but the current observation
 * is still the caller's. The span of a future or publisher ends with its result. A publisher takes
 * its parent span from the subscriber's context and leaves that context unchanged, so its
 * asynchronous requests appear beside the load span. Work on the method's own executor needs
 * Spring's usual context propagation.
 */
public class CallTrace {
  public static final CallTrace NONE = new CallTrace();

  public static final String OBSERVATION_CONTEXT_KEY = "micrometer.observation";

  public static final String TRACER_CLASS_NAME = "io.micrometer.tracing.Tracer";

  public interface MethodBody<T, E extends Exception> {
    @Nullable T run() throws E;
  }

  CallTrace() {}

  /** Returns a supplier of traces. A trace's parent is the calling thread's current span. */
  public static Supplier<CallTrace> supplierFrom(BeanFactory beans) {
    return ClassUtils.isPresent(TRACER_CLASS_NAME, CallTrace.class.getClassLoader())
        ? MicrometerCallTrace.tracingSupplier(beans)
        : () -> NONE;
  }

  CallTrace forSubscriber(@Nullable Object observation) {
    return this;
  }

  public @Nullable WaitObserver newWaitObserver(String cache) {
    return null;
  }

  public <T, E extends Exception> @Nullable T traceLoad(String cache, MethodBody<T, E> method)
      throws E {
    return method.run();
  }

  public CompletableFuture<@Nullable Object> traceLoadAsync(
      String cache, Supplier<CompletableFuture<@Nullable Object>> method) {
    return method.get();
  }
}
