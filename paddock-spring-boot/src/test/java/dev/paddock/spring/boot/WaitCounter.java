/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.CacheEvent;
import dev.paddock.Paddock;
import dev.paddock.internal.SystemEnvironment;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;

/**
 * Counts the callers that wait for a load. No event marks a wait's start, but it reads the clock.
 */
final class WaitCounter implements PaddockCustomizer {
  static final Duration MAX_LOAD_TIME = Duration.ofHours(7);

  final AtomicInteger waiting = new AtomicInteger();
  final AtomicInteger started = new AtomicInteger();

  @Override
  public void customize(Paddock.Builder builder) {
    ProxyFactory environment = new ProxyFactory(SystemEnvironment.create());
    environment.addAdvice(
        (MethodInterceptor)
            call -> {
              if (call.getMethod().getName().equals("nanoTime")
                  && engineMethod().equals("startWait")) {
                waiting.incrementAndGet();
                started.incrementAndGet();
              }
              return call.proceed();
            });
    builder.environment((Environment) environment.getProxy());
    builder.listener(
        event -> {
          if (event instanceof CacheEvent.WaitEnded) {
            waiting.decrementAndGet();
          }
        });
  }

  private static String engineMethod() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .limit(8)
                    .filter(frame -> frame.getClassName().startsWith("dev.paddock.internal."))
                    .findFirst()
                    .map(StackWalker.StackFrame::getMethodName)
                    .orElse(""));
  }
}
