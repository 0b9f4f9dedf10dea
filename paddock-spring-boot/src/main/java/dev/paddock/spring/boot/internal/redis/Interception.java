/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.TargetSource;
import org.springframework.aop.aspectj.AbstractAspectJAdvice;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.DelegatingIntroductionInterceptor;
import org.springframework.aop.target.HotSwappableTargetSource;
import org.springframework.aop.target.LazyInitTargetSource;
import org.springframework.aop.target.SimpleBeanTargetSource;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.annotation.ContextAnnotationAutowireCandidateResolver;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.util.ReflectionUtils;

/**
 * Decides whether a connection factory or template is <em>plain</em>. A plain one is a standard
 * Spring or Redisson class, with no proxy or override that could change the database, key or value.
 * Paddock reads and writes values itself only through plain factories and templates.
 */
public final class Interception {
  private static final Set<String> PLAIN_CLASS_NAMES =
      Set.of(
          SpringInternals.LETTUCE_FACTORY_CLASS,
          SpringInternals.JEDIS_FACTORY_CLASS,
          FactoryTraits.REDISSON_FACTORY_CLASS,
          RedisTemplate.class.getName(),
          StringRedisTemplate.class.getName());

  /** The methods that a subclass can override without affecting any command. */
  private static final Set<String> LIFECYCLE_METHODS =
      Set.of("afterPropertiesSet", "start", "stop", "isRunning", "getPhase", "destroy", "toString");

  private static final ClassValue<Boolean> HAS_OVERRIDES =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          Class<?> parent = requireNonNull(type.getSuperclass());
          return Arrays.stream(type.getDeclaredMethods())
              .filter(method -> !LIFECYCLE_METHODS.contains(method.getName()))
              .anyMatch(method -> hasMethod(parent, method));
        }
      };

  private final ListableBeanFactory beans;
  private final Set<String> trustedClassNames;
  private final Set<String> loggedWarnings = ConcurrentHashMap.newKeySet();
  volatile BooleanSupplier ownCachesDisabled = () -> false;

  public Interception(ListableBeanFactory beans, Collection<String> trustedClassNames) {
    this.beans = beans;
    this.trustedClassNames = Set.copyOf(trustedClassNames);
  }

  /**
   * Returns whether Paddock's own cache manager has stopped caching, because its factory is
   * intercepted or has changed its server or database.
   */
  public boolean areOwnCachesDisabled() {
    return ownCachesDisabled.getAsBoolean();
  }

  /** Returns whether a factory or template is exactly one of the standard classes. */
  public static boolean isPlainClass(@Nullable Object object) {
    return object != null && PLAIN_CLASS_NAMES.contains(object.getClass().getName());
  }

  private static boolean hasMethod(Class<?> type, Method method) {
    return ReflectionUtils.findMethod(type, method.getName(), method.getParameterTypes()) != null;
  }

  /** Unwraps proxies with a fixed target and no advice outside {@code paddock.trusted-advice}. */
  public RedisConnectionFactory unwrap(RedisConnectionFactory factory) {
    return unwrap(factory, this::hasFixedTarget);
  }

  /**
   * Unwraps singleton, lazy, scoped and hot-swappable proxies that have only trusted advice. The
   * target may change, so the result is valid only for the current call.
   */
  public <K, V> RedisTemplate<K, V> unwrap(RedisTemplate<K, V> template) {
    return unwrap(
        template,
        source ->
            isLazy(source)
                || targetsNamedBean(source)
                || source instanceof HotSwappableTargetSource);
  }

  @SuppressWarnings("unchecked") // A proxy has the type of its target.
  private <T> T unwrap(T object, Predicate<TargetSource> canUnwrap) {
    if (!(object instanceof Advised proxy) || firstUntrustedAdvice(proxy).isPresent()) {
      return object;
    }
    TargetSource source = proxy.getTargetSource();
    if (source.getClass() != SingletonTargetSource.class && !canUnwrap.test(source)) {
      return object;
    }
    try {
      return unwrap((T) requireNonNull(source.getTarget()), canUnwrap);
    } catch (Exception e) {
      // Keep the proxy, so that the application's own call reports the failure.
      return object;
    }
  }

  private boolean hasFixedTarget(TargetSource source) {
    // Require every connection factory bean to be a singleton, because Spring does not reveal which
    // of them a lazy proxy resolves to.
    return (isLazy(source) || targetsNamedBean(source))
        && Arrays.stream(
                BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
                    beans, RedisConnectionFactory.class, true, false))
            .allMatch(beans::isSingleton);
  }

  private static boolean isLazy(TargetSource source) {
    return source.getClass().getNestHost() == ContextAnnotationAutowireCandidateResolver.class;
  }

  private static boolean targetsNamedBean(TargetSource source) {
    return source.getClass() == SimpleBeanTargetSource.class
        || source.getClass() == LazyInitTargetSource.class;
  }

  private Optional<String> firstUntrustedAdvice(Advised proxy) {
    return Arrays.stream(proxy.getAdvisors())
        .map(Advisor::getAdvice)
        .filter(advice -> !(advice instanceof ExposeInvocationInterceptor))
        .filter(advice ->
            !(proxy instanceof ScopedObject
                && advice.getClass() == DelegatingIntroductionInterceptor.class))
        .map(advice ->
            advice instanceof AbstractAspectJAdvice aspect
                ? aspect.getAspectJAdviceMethod().getDeclaringClass()
                : advice.getClass())
        // Strip a lambda's suffix, so that it is named after the class that declares it.
        .map(type -> type.getName().replaceFirst("\\$\\$.*", ""))
        .filter(name -> !trustedClassNames.contains(name))
        .findFirst();
  }

  /** Returns the name of the advice, target source or subclass that intercepts calls, or null. */
  @Nullable String interceptingClassName(Object object) {
    if (!(object instanceof Advised proxy)) {
      return interceptingClassName(object.getClass(), trustedClassNames);
    }
    String source = proxy.getTargetSource().getClass().getName();
    Class<?> target = proxy.getTargetClass();
    return firstUntrustedAdvice(proxy)
        .orElse(
            trustedClassNames.contains(source) && target != null
                ? interceptingClassName(target, trustedClassNames)
                : source);
  }

  /**
   * Returns the name of the class that keeps a type from being plain, or null. That class is an
   * untrusted subclass with overrides, or a type that extends none of {@link #PLAIN_CLASS_NAMES}.
   */
  static @Nullable String interceptingClassName(Class<?> type, Set<String> trustedNames) {
    for (Class<?> each = type;
        !PLAIN_CLASS_NAMES.contains(each.getName());
        each = each.getSuperclass()) {
      if (each.getSuperclass() == null) {
        return type.getName();
      }
      if (!trustedNames.contains(each.getName()) && HAS_OVERRIDES.get(each)) {
        return each.getName();
      }
    }
    return null;
  }

  /**
   * Returns whether an unwrapped factory or template is {@linkplain Interception plain}. If it has
   * untrusted AOP advice, logs one warning with the given consequence.
   */
  public boolean isPlainOrWarn(Object object, String consequence) {
    String obstacle = interceptingClassName(object);
    if (obstacle != null
        && object instanceof Advised proxy
        && !loggedWarnings.contains(obstacle + consequence)
        && firstUntrustedAdvice(proxy).isPresent()
        && loggedWarnings.add(obstacle + consequence)) {
      Logs.of(Interception.class).warn(warningMessage(object, obstacle, consequence));
    }
    return obstacle == null;
  }

  static String warningMessage(Object object, String obstacle, String consequence) {
    return "%s intercepts a %s and may route it by tenant, so %s. If it changes no server, database, key or value, add it to paddock.trusted-advice."
        .formatted(
            obstacle,
            object instanceof RedisTemplate ? "RedisTemplate" : "RedisConnectionFactory",
            consequence);
  }
}
