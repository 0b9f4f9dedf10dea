/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.writer;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.claim.Bypass;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.transaction.WriteIntent;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * Intercepts the application's {@link RedisCacheWriter}. Reads pass through, the write that ends a
 * load becomes a fill under its lease, and evictions revoke leases first. It is a proxy because the
 * interface's methods differ between Spring Data Redis 3 and 4. Until it is attached to an engine,
 * it changes nothing.
 */
public final class AdoptedWriter implements MethodInterceptor {
  private final RedisCacheWriter target;
  private volatile Supplier<@Nullable WriterBinding> binder = () -> null;
  private volatile @Nullable WriterBinding binding;

  private AdoptedWriter(RedisCacheWriter target) {
    this.target = target;
  }

  public static RedisCacheWriter around(RedisCacheWriter target) {
    if (of(target) != null) {
      return target;
    }
    ProxyFactory factory = new ProxyFactory(target);
    Class<?> type = target.getClass();
    // Applications cast getNativeCache() to their own writer class.
    factory.setProxyTargetClass(
        !SpringInternals.isDefault(target)
            && !Modifier.isFinal(type.getModifiers())
            && Arrays.stream(type.getMethods())
                .noneMatch(
                    method ->
                        method.getDeclaringClass() != Object.class
                            && Modifier.isFinal(method.getModifiers())));
    factory.addAdvice(new AdoptedWriter(target));
    return (RedisCacheWriter) factory.getProxy(type.getClassLoader());
  }

  /** Returns the interceptor of a writer that {@link #around} has returned, or else null. */
  static @Nullable AdoptedWriter of(@Nullable Object writer) {
    if (writer instanceof RedisCacheWriter && writer instanceof Advised proxy) {
      var advisors = proxy.getAdvisors();
      return advisors.length == 1 && advisors[0].getAdvice() instanceof AdoptedWriter own
          ? own
          : null;
    }
    return null;
  }

  public static boolean isAdopted(@Nullable Object writer) {
    AdoptedWriter own = of(writer);
    return own != null && own.binding != null;
  }

  /**
   * Whether an adopted writer protects a cache. It does not if the cache's settings are invalid.
   */
  public static boolean protects(RedisCacheWriter writer, String cache) {
    AdoptedWriter own = of(writer);
    WriterBinding known = own == null ? null : own.binding;
    return known != null && known.cache(cache) != null;
  }

  /** Whether a writer is adopted, and the protection of one of its caches is off. */
  public static boolean bypasses(@Nullable Object writer, String cache) {
    AdoptedWriter own = of(writer);
    WriterBinding known = own == null ? null : own.binding;
    AdoptedCache adopted = known == null ? null : known.cache(cache);
    return adopted != null && adopted.bypass() != null;
  }

  /** Whether the outbox has to see the values that an adopted writer stores. */
  public static boolean hasOutbox(RedisCacheWriter writer) {
    AdoptedWriter own = of(writer);
    WriterBinding known = own == null ? null : own.binding;
    return known != null && known.outbox().isRecording();
  }

  /** Whether a writer is adopted, and methods that return futures or publishers are protected. */
  public static boolean protectsAsyncResults(RedisCacheWriter writer) {
    return isDirect(writer) && writer.supportsAsyncRetrieve();
  }

  static boolean isDirect(RedisCacheWriter writer) {
    AdoptedWriter own = of(writer);
    WriterBinding known = own == null ? null : own.binding;
    return known != null && known.isDirect();
  }

  RedisCacheWriter target() {
    return target;
  }

  /** The binder is asked again if the engine has been closed, as after its factory was stopped. */
  void attach(WriterBinding first, Supplier<@Nullable WriterBinding> again) {
    binder = again;
    binding = first;
  }

  private @Nullable WriterBinding binding() {
    WriterBinding known = binding;
    WriterBinding renewed = known != null && known.store().isClosed() ? binder.get() : null;
    if (renewed != null) {
      binding = renewed;
    }
    return binding;
  }

  @Override
  @SuppressWarnings("unchecked")
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    @Nullable Object[] args = call.getArguments();
    String method = call.getMethod().getName();
    if (args.length < 2 || !(args[0] instanceof String name) || !(args[1] instanceof byte[] key)) {
      return method.equals("withStatisticsCollector")
          ? around((RedisCacheWriter) requireNonNull(call.proceed()))
          : call.proceed();
    }
    WriterBinding writer = binding();
    AdoptedCache cache = writer == null ? null : writer.cache(name);
    if (writer == null || cache == null) {
      boolean skipped =
          WriteIntent.current() == WriteIntent.RECORD
              && args.length == 2
              && call.getMethod().getReturnType().isPrimitive();
      return skipped ? AdoptedWrites.nothing(call) : call.proceed();
    }
    CacheExpiry.adjust(cache, key, method, args);
    boolean reads = method.equals("get") || method.equals("retrieve");
    Bypass bypass = cache.bypass();
    if (bypass != null) {
      BypassedKey bypassed = new BypassedKey(writer, cache, key, bypass.observation());
      WriterRead lookup = WriterRead.current();
      if (reads && (lookup == null || !lookup.isRepeat())) {
        return bypassed.read(call);
      }
      if (method.equals("store") || (method.equals("put") && isFill(lookup, key))) {
        bypassed.checkBeforeFill();
      }
    }
    if (reads && writer.route().isRepointed()) {
      // Only an outbox keeps such a store open. Its loads may be those of another database.
      return call.proceed();
    }
    return switch (method) {
      case "get" ->
          args.length == 5
              ? new WriterKey(writer, cache, key)
                  .getOrLoad(
                      (Supplier<byte[]>) requireNonNull(args[2]),
                      (Duration) args[3],
                      Boolean.TRUE.equals(args[4]))
              : new WriterKey(writer, cache, key).get(call);
      case "retrieve" -> new WriterKey(writer, cache, key).retrieve(call);
      case "put" ->
          args.length == 4 && args[2] instanceof byte[] value
              ? new AdoptedWrites(writer, cache).put(key, value, (Duration) args[3], call::proceed)
              : call.proceed();
      case "putIfAbsent" -> new AdoptedWrites(writer, cache).putIfAbsent(key, call);
      case "evict", "evictIfPresent", "remove" ->
          new AdoptedWrites(writer, cache).evict(KeyRange.key(key), call);
      case "clear", "clean", "invalidate" ->
          new AdoptedWrites(writer, cache).evict(KeyRange.pattern(key), call);
      default -> call.proceed();
    };
  }

  /** An older Redis cache serves a {@code sync} method with a get and a put of its own. */
  private static boolean isFill(@Nullable WriterRead lookup, byte[] key) {
    return WriteIntent.current() == WriteIntent.FILL || (lookup != null && lookup.hasBypassed(key));
  }
}
