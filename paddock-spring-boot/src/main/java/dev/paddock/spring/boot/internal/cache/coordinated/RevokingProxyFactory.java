/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.coordinated;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.OwnCacheMarker;
import dev.paddock.spring.boot.internal.cache.WeakIdentityMap;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.util.ReflectionUtils;

/**
 * Lets the application's own calls of {@code put}, {@code evict} and {@code clear} revoke the
 * leases of a coordinated cache. Otherwise a later caller would wait for a load that began before
 * the change. The proxies are subclasses, because applications cast managers and caches to their
 * own types.
 */
public final class RevokingProxyFactory {
  /** Supplies the coordinated caches, or null during startup. */
  private final Supplier<@Nullable CoordinatedCaches> caches;

  private final Supplier<PaddockProperties> properties;
  private final Map<Cache, Cache> proxies = new WeakIdentityMap<>();
  private final Set<Class<?>> unproxyableClasses = ConcurrentHashMap.newKeySet();

  public RevokingProxyFactory(
      Supplier<@Nullable CoordinatedCaches> caches, Supplier<PaddockProperties> properties) {
    this.caches = caches;
    this.properties = properties;
  }

  public CacheManager proxyIfNeeded(CacheManager manager) {
    boolean known =
        manager instanceof RedisCacheManager
            || new CacheGraph(manager).nodesOfType(OwnCacheMarker.class).findAny().isPresent()
            || CoordinatedCaches.isInProcess(new CacheGraph(manager));
    return known ? manager : wrapInProxy(manager, this::onManagerCall);
  }

  private @Nullable Object onManagerCall(MethodInvocation call) throws Throwable {
    Object result = call.proceed();
    return result instanceof Cache cache
            && CoordinatedCaches.areProxiesActive()
            && mayBeCoordinated(cache)
        ? proxies.computeIfAbsent(
            cache, plain -> wrapInProxy(plain, each -> onCacheCall(plain, each)))
        : result;
  }

  /**
   * Returns whether a cache needs a proxy. During startup, a bean may store a reference to the
   * cache before Paddock knows which caches are coordinated, so the answer is then a guess.
   */
  private boolean mayBeCoordinated(Cache cache) {
    CoordinatedCaches coordinated = caches.get();
    return coordinated != null
        ? coordinated.find(cache) != null
        : cache.getName() != null
            && CoordinatedCaches.isCoordinationRequested(cache.getName(), properties.get())
            && new CacheGraph(cache).writerFields().isEmpty()
            && !CoordinatedCaches.isInProcess(new CacheGraph(cache));
  }

  private @Nullable Object onCacheCall(Cache cache, MethodInvocation call) throws Throwable {
    @Nullable Object[] args = call.getArguments();
    boolean changes =
        switch (call.getMethod().getName()) {
          case "put" ->
              args.length == 2 && args[0] != null && WriteIntent.current() != WriteIntent.FILL;
          case "evict", "evictIfPresent" -> args.length == 1 && args[0] != null;
          case "clear", "invalidate" -> args.length == 0;
          default -> false;
        };
    CoordinatedCaches coordinatedCaches =
        changes && CoordinatedCaches.areProxiesActive() ? caches.get() : null;
    CoordinatedCache coordinated = coordinatedCaches == null ? null : coordinatedCaches.find(cache);
    return coordinated == null || coordinated.isL1Cache()
        ? call.proceed()
        : coordinated.<@Nullable Object>revokeThenWrite(
            args.length == 0 ? null : args[0], () -> proceedUnchecked(call));
  }

  private static @Nullable Object proceedUnchecked(MethodInvocation call) {
    try {
      return call.proceed();
    } catch (Throwable e) {
      throw SharedLoad.toUnchecked(e);
    }
  }

  @SuppressWarnings("unchecked") // The proxy has all types of its target.
  private <T> T wrapInProxy(T target, MethodInterceptor advice) {
    Class<?> type = AopUtils.getTargetClass(target);
    if (unproxyableClasses.contains(type)) {
      return target;
    }
    String obstacle = null;
    try {
      obstacle = whyNotProxyable(type);
      if (obstacle == null) {
        ProxyFactory factory = new ProxyFactory(target);
        factory.setProxyTargetClass(true);
        factory.addAdvice(advice);
        T proxy = (T) factory.getProxy(type.getClassLoader());
        // Copy the fields, because final getters in Spring's base classes read the proxy's fields.
        SpringInternals.copyFields(SpringInternals.unwrapProxy(target), proxy);
        return proxy;
      }
    } catch (RuntimeException | LinkageError | IllegalAccessException e) {
      Logs.of(RevokingProxyFactory.class).debug("Cannot subclass " + type.getName(), e);
    }
    if (unproxyableClasses.add(type)) {
      Logs.of(RevokingProxyFactory.class)
          .warn(
              type.getName()
                  + " cannot be proxied"
                  + (obstacle == null ? "" : ", because " + obstacle)
                  + ". Only @CacheEvict and @CachePut stop its loads in progress from storing;"
                  + " direct calls of the cache do not.");
    }
    return target;
  }

  /**
   * Returns why a class cannot be proxied safely, or null. Final methods and direct field access
   * would use the proxy's copy of a field instead of the target's.
   */
  private static @Nullable String whyNotProxyable(Class<?> type) {
    for (Method method : ReflectionUtils.getAllDeclaredMethods(type)) {
      if (Modifier.isFinal(method.getModifiers()) && isExposed(method)) {
        return "its method " + method.getName() + " is final";
      }
    }
    for (Member field : SpringInternals.accessibleFields(type)) {
      if (!Modifier.isFinal(field.getModifiers()) && isExposed(field)) {
        return "its field " + field.getName() + " is neither private nor final";
      }
    }
    return null;
  }

  /**
   * Returns whether other classes can use an instance member. Skips Spring's and Redisson's
   * classes, which are known to work behind a proxy.
   */
  private static boolean isExposed(Member member) {
    Class<?> owner = member.getDeclaringClass();
    return (member.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC)) == 0
        && !member.isSynthetic()
        && owner != Object.class
        && !owner.getName().startsWith("org.springframework.")
        && !CoordinatedCaches.isRedisson(owner);
  }
}
