/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.writer.BulkWriterRead;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterBinding;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterDispatcher;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * Intercepts the application's {@link RedisCacheWriter}, and passes its calls to {@link
 * WriterDispatcher}. It is a proxy because the interface's methods differ between Spring Data Redis
 * 3 and 4. Until {@link #attach} is called, calls go straight to the application's writer.
 */
public final class AdoptedWriter implements MethodInterceptor {
  private final RedisCacheWriter target;
  private volatile Supplier<@Nullable WriterDispatcher> dispatcherFactory = () -> null;
  private volatile @Nullable WriterDispatcher dispatcher;

  private AdoptedWriter(RedisCacheWriter target) {
    this.target = target;
  }

  public static RedisCacheWriter wrapInProxy(RedisCacheWriter target) {
    if (interceptorOf(target) != null) {
      return target;
    }
    ProxyFactory factory = new ProxyFactory(target);
    Class<?> type = target.getClass();
    // Subclass a custom writer if possible, so that getNativeCache() can still be cast to its type.
    factory.setProxyTargetClass(
        !SpringInternals.isDefaultWriter(target)
            && !Modifier.isFinal(type.getModifiers())
            && Arrays.stream(type.getMethods())
                .noneMatch(method ->
                    method.getDeclaringClass() != Object.class
                        && Modifier.isFinal(method.getModifiers())));
    factory.addAdvice(new AdoptedWriter(target));
    return (RedisCacheWriter) factory.getProxy(type.getClassLoader());
  }

  static @Nullable AdoptedWriter interceptorOf(@Nullable Object writer) {
    if (writer instanceof RedisCacheWriter && writer instanceof Advised proxy) {
      var advisors = proxy.getAdvisors();
      return advisors.length == 1 && advisors[0].getAdvice() instanceof AdoptedWriter own
          ? own
          : null;
    }
    return null;
  }

  public static boolean isAdopted(@Nullable Object writer) {
    AdoptedWriter interceptor = interceptorOf(writer);
    return interceptor != null && interceptor.dispatcher != null;
  }

  /**
   * Returns whether a writer is adopted and handles this cache, even if protection is currently
   * switched off. Returns false for a cache that could not be opened, as with invalid settings.
   */
  public static boolean handlesCache(RedisCacheWriter writer, String cache) {
    AdoptedWriter interceptor = interceptorOf(writer);
    WriterDispatcher known = interceptor == null ? null : interceptor.dispatcher;
    return known != null && known.cache(cache) != null;
  }

  /** Returns whether a writer is adopted, and this cache's protection mode is OFF or OBSERVE. */
  public static boolean isUnprotected(@Nullable Object writer, String cache) {
    AdoptedWriter interceptor = interceptorOf(writer);
    WriterDispatcher known = interceptor == null ? null : interceptor.dispatcher;
    AdoptedCache adopted = known == null ? null : known.cache(cache);
    return adopted != null && adopted.unprotectedMode() != null;
  }

  public static boolean hasOutbox(RedisCacheWriter writer) {
    AdoptedWriter interceptor = interceptorOf(writer);
    WriterDispatcher known = interceptor == null ? null : interceptor.dispatcher;
    return known != null && known.hasOutbox();
  }

  public static boolean protectsAsyncResults(RedisCacheWriter writer) {
    return allowsDirectAccess(writer) && writer.supportsAsyncRetrieve();
  }

  static boolean allowsDirectAccess(RedisCacheWriter writer) {
    WriterBinding binding = bindingOf(writer);
    return binding != null && binding.allowsDirectAccess();
  }

  /** Returns null if the writer is not adopted. */
  static @Nullable WriterBinding bindingOf(RedisCacheWriter writer) {
    AdoptedWriter interceptor = interceptorOf(writer);
    WriterDispatcher known = interceptor == null ? null : interceptor.dispatcher;
    return known == null ? null : known.writer();
  }

  /** Returns null unless the writer is adopted, and a bulk read of this cache can bypass it. */
  public static @Nullable BulkWriterRead bulkReadOf(RedisCacheWriter writer, String cache) {
    AdoptedWriter interceptor = interceptorOf(writer);
    WriterDispatcher known = interceptor == null ? null : interceptor.getOrRenewDispatcher();
    return known == null ? null : BulkWriterRead.of(known, cache);
  }

  RedisCacheWriter target() {
    return target;
  }

  /**
   * Routes calls to {@code delegate}. If its store closes, {@code factory} supplies a replacement.
   */
  void attach(WriterDispatcher delegate, Supplier<@Nullable WriterDispatcher> factory) {
    dispatcherFactory = factory;
    dispatcher = delegate;
  }

  private @Nullable WriterDispatcher getOrRenewDispatcher() {
    WriterDispatcher known = dispatcher;
    WriterDispatcher renewed =
        known != null && known.writer().store().isClosed() ? dispatcherFactory.get() : null;
    if (renewed != null) {
      dispatcher = renewed;
    }
    return dispatcher;
  }

  @Override
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    @Nullable Object[] args = call.getArguments();
    if (args.length < 2 || !(args[0] instanceof String name) || !(args[1] instanceof byte[] key)) {
      return call.getMethod().getName().equals("withStatisticsCollector")
          ? wrapInProxy((RedisCacheWriter) requireNonNull(call.proceed()))
          : call.proceed();
    }
    WriterDispatcher activeDispatcher = getOrRenewDispatcher();
    return activeDispatcher == null
        ? WriterDispatcher.passThrough(call)
        : activeDispatcher.serve(call, name, key);
  }
}
