/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.intercept;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.ResultKind;
import dev.paddock.spring.boot.internal.adopt.AdoptedOptions;
import dev.paddock.spring.boot.internal.adopt.AdoptedWriter;
import dev.paddock.spring.boot.internal.adopt.Adoption;
import dev.paddock.spring.boot.internal.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.manager.ManagedCaches;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.core.MethodClassKey;
import org.springframework.data.repository.Repository;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Lists the caches, their modes and the cacheable methods, for the log and the actuator. */
public final class ProtectionSummary {
  private static final Log log = Logs.of(ProtectionSummary.class);
  private static final String ADOPTED = "adopted";
  private static final String NATIVE = "native";
  private static final String UNPROTECTED = "unprotected";

  /** A mode, and for an unprotected one the reason and whether it calls for a warning. */
  private record Verdict(String mode, String reason, boolean warn) {
    static Verdict of(String mode) {
      return new Verdict(mode, "", false);
    }

    static Verdict unprotected(String reason, boolean warn) {
      return new Verdict(UNPROTECTED, reason, warn);
    }

    boolean isProtected() {
      return reason.isEmpty();
    }
  }

  private final ConfigurableListableBeanFactory beans;
  private final PaddockProperties properties;
  private final Adoption adoption;
  private final Map<String, String> caches = new ConcurrentSkipListMap<>();
  private final Map<String, Verdict> methods = new ConcurrentSkipListMap<>();
  private final Map<MethodClassKey, Boolean> observed = new ConcurrentHashMap<>();

  ProtectionSummary(
      ConfigurableListableBeanFactory beans, PaddockProperties properties, Adoption adoption) {
    this.beans = beans;
    this.properties = properties;
    this.adoption = adoption;
  }

  void start(List<CacheAspectSupport> all) {
    // An application's own interceptor takes the place of Spring's, whose bean remains.
    List<CacheAspectSupport> custom =
        all.stream().filter(each -> !(each instanceof ProtectingCacheInterceptor)).toList();
    List<CacheAspectSupport> aspects = custom.isEmpty() ? all : custom;
    for (String name : beans.getSingletonNames()) {
      try {
        Object bean = beans.getSingleton(name);
        if (bean instanceof FactoryBean<?> && isRepository(beans.getType(name, false))) {
          bean = beans.getBean(name);
        }
        if (bean != null) {
          for (CacheAspectSupport aspect : aspects) {
            inspect(bean, aspect);
          }
        }
      } catch (RuntimeException | LinkageError e) {
        log.debug("Cannot list the cacheable methods of bean " + name, e);
      }
    }
    for (String name : beans.getBeanDefinitionNames()) {
      if (!beans.containsSingleton(name)) {
        inspectLazy(name, aspects);
      }
    }
    if (methods.isEmpty()) {
      return;
    }
    StringBuilder text =
        new StringBuilder(
            "Paddock protects "
                + protectedMethods().size()
                + " of "
                + methods.size()
                + " cacheable methods. Caches: "
                + caches);
    unprotectedMethods()
        .forEach((method, reason) -> text.append("\n  not protected: " + method + ": " + reason));
    if (methods.values().stream().anyMatch(Verdict::warn)) {
      log.warn(text);
    } else {
      log.info(text);
    }
  }

  /** Lists a lazy bean's methods without creating it. */
  private void inspectLazy(String name, List<CacheAspectSupport> aspects) {
    try {
      Class<?> type =
          beans.getBeanDefinition(name).isLazyInit() ? beans.getType(name, false) : null;
      if (type != null) {
        Class<?> target = ClassUtils.getUserClass(type);
        aspects.forEach(aspect -> inspect(target, declaredMethods(target), aspect));
      }
    } catch (RuntimeException | LinkageError e) {
      log.debug("Cannot list the cacheable methods of bean " + name, e);
    }
  }

  private static List<Method> declaredMethods(Class<?> type) {
    return List.of(
        ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS));
  }

  private static boolean isRepository(@Nullable Class<?> type) {
    return type != null && Repository.class.isAssignableFrom(type);
  }

  private void inspect(Object bean, CacheAspectSupport aspect) {
    if (!AopUtils.isAopProxy(bean) && aspect instanceof CacheInterceptor) {
      return;
    }
    Class<?> target = AopProxyUtils.ultimateTargetClass(bean);
    List<Method> candidates = new ArrayList<>();
    if (AopUtils.isJdkDynamicProxy(bean)) {
      for (Class<?> type : AopProxyUtils.proxiedUserInterfaces(bean)) {
        candidates.addAll(List.of(type.getMethods()));
      }
    } else {
      candidates.addAll(declaredMethods(target));
    }
    inspect(target, candidates, aspect);
  }

  private void inspect(Class<?> target, List<Method> candidates, CacheAspectSupport aspect) {
    for (Method method : candidates) {
      Collection<CacheOperation> operations =
          requireNonNull(aspect.getCacheOperationSource()).getCacheOperations(method, target);
      if (operations == null) {
        continue;
      }
      for (CacheOperation operation : operations) {
        if (operation instanceof CacheableOperation cacheable) {
          Verdict verdict = judgeCaches(cacheable, aspect);
          Verdict obstacle =
              verdict.isProtected() ? obstacle(method, cacheable, operations, aspect) : null;
          methods.merge(
              name(method, target),
              obstacle == null ? verdict : obstacle,
              ProtectionSummary::better);
        }
      }
    }
  }

  private static Verdict better(Verdict one, Verdict other) {
    return one.isProtected() ? one : other;
  }

  private @Nullable Verdict obstacle(
      Method method,
      CacheableOperation operation,
      Collection<CacheOperation> operations,
      CacheAspectSupport aspect) {
    if (aspect instanceof CacheInterceptor
        && (method.getModifiers() & (Modifier.FINAL | Modifier.PRIVATE | Modifier.STATIC)) != 0) {
      return Verdict.unprotected(
          "Spring's proxy cannot intercept a final, private or static method", false);
    }
    if (operations.stream()
        .anyMatch(
            each ->
                each instanceof CachePutOperation
                    && (each.getCondition().isBlank()
                        || each.getCondition().contains("#result")))) {
      return Verdict.unprotected("@CachePut makes it run on every call", false);
    }
    if (ResultKind.of(method) == ResultKind.UNSUPPORTED) {
      return Verdict.unprotected(
          "its asynchronous return type is not supported; use CompletableFuture, Mono or Flux",
          true);
    }
    if (operation.isSync()) {
      return null;
    }
    if (!properties.isProtectAll()) {
      return Verdict.unprotected("paddock.protect-all is false, and no sync = true", false);
    }
    return aspect instanceof ProtectingCacheInterceptor
        ? null
        : Verdict.unprotected(
            "it is intercepted by " + aspect.getClass().getName() + "; set sync = true", true);
  }

  private Verdict judgeCaches(CacheableOperation operation, CacheAspectSupport aspect) {
    String named = operation.getCacheResolver() + operation.getCacheManager();
    Object source = named.isEmpty() ? aspect.getCacheResolver() : beans.getSingleton(named);
    if (source == null && named.isEmpty()) {
      source = beans.getBean(CacheManager.class);
    }
    if (source instanceof SimpleCacheResolver simple) {
      source = simple.getCacheManager();
    }
    Verdict best = null;
    for (String cache : operation.getCacheNames()) {
      Verdict verdict = judge(source, cache);
      caches.put(cache, verdict.mode);
      best = best == null ? verdict : better(best, verdict);
    }
    return best == null ? judge(source, "") : best;
  }

  private Verdict judge(@Nullable Object source, String cache) {
    CacheGraph graph = new CacheGraph(source);
    if (graph.all(ManagedCaches.class).findAny().isPresent()) {
      return Verdict.of(NATIVE);
    }
    if (graph.writerFields().isEmpty()) {
      return source == null || source instanceof CacheResolver
          ? Verdict.unprotected(
              "its caches are unknown until the first call, which protects those on Redis", false)
          : Verdict.unprotected(
              "no Spring Data RedisCache was found behind " + source.getClass().getName(),
              !source.getClass().getName().startsWith("org.springframework.cache."));
    }
    if (!new AdoptedOptions(cache, properties).isAdopted()) {
      return Verdict.unprotected("adoption is switched off for cache " + cache, false);
    }
    if (graph.writerFields().stream().anyMatch(field -> AdoptedWriter.isAdopted(field.writer()))) {
      return Verdict.of(ADOPTED);
    }
    return Verdict.unprotected(
        Objects.toString(
            adoption.refusal(graph.writerFields().get(0).writer()),
            "its cache writer was not adopted"),
        false);
  }

  /**
   * Corrects the startup verdict by what a miss has shown.
   *
   * @param unprotected the cache of an unprotected miss, or null if the miss was protected
   */
  void observed(Method method, Object target, @Nullable Cache unprotected) {
    if (observed.putIfAbsent(new MethodClassKey(method, target.getClass()), true) != null) {
      return;
    }
    Verdict verdict =
        unprotected == null ? Verdict.of(ADOPTED) : judge(unprotected, unprotected.getName());
    if (unprotected != null && verdict.isProtected()) {
      verdict =
          Verdict.unprotected(
              "its custom cache, writer or connection factory does not support this kind of call;"
                  + " blocking methods without sync = true work with most",
              true);
    }
    String name = name(method, AopProxyUtils.ultimateTargetClass(target));
    Verdict before = methods.put(name, verdict);
    if (verdict.warn && (before == null || before.isProtected())) {
      log.warn(name + " is not protected: " + verdict.reason);
    }
  }

  private static String name(Method method, Class<?> target) {
    Class<?> owner =
        method.getDeclaringClass().isAssignableFrom(target) && !Proxy.isProxyClass(target)
            ? target
            : method.getDeclaringClass();
    return Arrays.stream(method.getParameterTypes())
        .map(Class::getSimpleName)
        .collect(Collectors.joining(", ", owner.getName() + "." + method.getName() + "(", ")"));
  }

  private List<String> protectedMethods() {
    return methods.entrySet().stream()
        .filter(entry -> entry.getValue().isProtected())
        .map(Map.Entry::getKey)
        .toList();
  }

  private Map<String, String> unprotectedMethods() {
    Map<String, String> reasons = new TreeMap<>();
    methods.forEach(
        (method, verdict) -> {
          if (!verdict.isProtected()) {
            reasons.put(method, verdict.reason);
          }
        });
    return reasons;
  }

  public Map<String, Object> describe() {
    Map<String, String> modes = new TreeMap<>(caches);
    adoption
        .stores()
        .forEach(store -> store.caches().forEach(cache -> modes.put(cache.name(), ADOPTED)));
    return new TreeMap<>(
        Map.of(
            "caches",
            modes,
            "protectedMethods",
            protectedMethods(),
            "unprotectedMethods",
            unprotectedMethods()));
  }
}
