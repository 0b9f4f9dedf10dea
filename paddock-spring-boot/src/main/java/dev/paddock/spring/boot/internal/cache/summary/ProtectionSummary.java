/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.summary;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringFeatures;
import dev.paddock.spring.boot.internal.cache.ReturnKind;
import dev.paddock.spring.boot.internal.cache.adopt.Adoption;
import dev.paddock.spring.boot.internal.cache.adopt.engine.ProtectionSwitch;
import dev.paddock.spring.boot.internal.cache.coordinated.CoordinatedCaches;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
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
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.core.MethodClassKey;
import org.springframework.core.env.Environment;
import org.springframework.data.repository.Repository;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Tracks which caches and cacheable methods are protected, for the log and the actuator. */
public final class ProtectionSummary {
  private static final Log log = Logs.of(ProtectionSummary.class);

  private final ConfigurableListableBeanFactory beans;
  private final PaddockProperties properties;
  private final Adoption adoption;
  private final CoordinatedCaches coordinatedCaches;
  private final Map<String, Verdict> verdictByCache = new ConcurrentSkipListMap<>();
  private final Predicate<CacheAspectSupport> isPaddocks;
  private final CacheClassifier classifier;
  private final Set<String> annotatedCacheNames = new HashSet<>();

  /** The managers and resolvers that the annotations use. Holds them only during startup. */
  private final IdentityHashMap<@Nullable Object, CacheSource> sourcesByRoot =
      new IdentityHashMap<>();

  /**
   * Maps a cache to the first protected cache that an annotation lists before it. If at least one
   * annotation lists the cache with no protected cache before it, the cache maps to itself.
   */
  private final Map<String, String> firstProtectedCacheByName = new HashMap<>();

  private final Set<String> warnedReasons = ConcurrentHashMap.newKeySet();
  private final Map<String, Verdict> verdictByMethod = new ConcurrentSkipListMap<>();
  private final Map<String, Set<String>> cacheNamesByMethod = new ConcurrentHashMap<>();
  private final Map<MethodClassKey, Boolean> methodsWithRecordedMiss = new ConcurrentHashMap<>();

  public ProtectionSummary(
      ConfigurableListableBeanFactory beans,
      PaddockProperties properties,
      Adoption adoption,
      CoordinatedCaches coordinatedCaches,
      Predicate<CacheAspectSupport> isPaddocks) {
    this.isPaddocks = isPaddocks;
    this.beans = beans;
    this.properties = properties;
    this.adoption = adoption;
    this.coordinatedCaches = coordinatedCaches;
    this.classifier = new CacheClassifier(properties, adoption, coordinatedCaches);
  }

  public void inspectBeansAndLog(List<CacheAspectSupport> allAspects) {
    // If the application has its own interceptors, ignore the default one, which goes unused.
    List<CacheAspectSupport> custom = allAspects.stream().filter(isPaddocks.negate()).toList();
    List<CacheAspectSupport> aspects = custom.isEmpty() ? allAspects : custom;
    for (String name : beans.getSingletonNames()) {
      try {
        Object bean = beans.getSingleton(name);
        if (bean instanceof FactoryBean<?> && isRepository(beans.getType(name, false))) {
          bean = beans.getBean(name);
        }
        if (bean != null) {
          for (CacheAspectSupport aspect : aspects) {
            classifyCacheableMethods(bean, aspect);
          }
        }
      } catch (RuntimeException | LinkageError e) {
        log.debug("Cannot list the cacheable methods of bean " + name, e);
      }
    }
    for (String name : beans.getBeanDefinitionNames()) {
      if (!beans.containsSingleton(name)) {
        inspectLazyBean(name, aspects);
      }
    }
    sourcesByRoot.clear();
    new IneffectiveProperties(beans, properties)
        .checkAndWarn(annotatedCacheNames, verdictByCache, firstProtectedCacheByName);
    if (!verdictByMethod.isEmpty()) {
      logSummary();
    }
  }

  private void logSummary() {
    List<String> watched = verdictByMethod.keySet().stream().filter(this::isInObserveMode).toList();
    int protects = protectedMethods().size();
    String ofAll = " of " + verdictByMethod.size() + " cacheable methods";
    StringBuilder text = new StringBuilder("Paddock ");
    if (watched.isEmpty()) {
      text.append("protects " + protects + ofAll + ".");
    } else {
      text.append(
              protects == 0
                  ? "observes " + watched.size() + ofAll
                  : "protects " + protects + ofAll + " and observes " + watched.size())
          .append(", to count the loads that it could avoid. " + reportLocation());
    }
    text.append(" Caches: " + modeByCache());
    unprotectedMethods()
        .forEach((method, reason) ->
            text.append(watched.contains(method) ? "\n  observed: " : "\n  not protected: ")
                .append(method + ": " + reason));
    if (verdictByMethod.values().stream().anyMatch(Verdict::needsWarning)) {
      log.warn(text);
    } else {
      log.info(text);
    }
  }

  private String reportLocation() {
    if (beans.containsBean("paddockEndpoint")) {
      String base =
          beans
              .getBean("environment", Environment.class)
              .getProperty("management.endpoints.web.base-path", "/actuator");
      return "The report is at " + base.replaceFirst("/$", "") + "/paddock.";
    }
    return properties.getReportInterval() != null
        ? "The report is logged to dev.paddock.spring.boot.Report."
        : "To see the report, set paddock.report-interval=10m, or expose /actuator/paddock.";
  }

  /** Returns whether a method has a cache in observe mode, and none that is known to protect it. */
  private boolean isInObserveMode(String method) {
    Verdict verdict = requireNonNull(verdictByMethod.get(method));
    ProtectionSwitch protectionSwitch = beans.getBean(ProtectionSwitch.class);
    return cachesOf(method).stream()
            .anyMatch(cache -> protectionSwitch.get(cache) == ProtectionMode.OBSERVE)
        && (verdict.isProtected()
            ? whySwitchedOff(method) != null
            : verdict.equals(Verdict.UNKNOWN));
  }

  private void inspectLazyBean(String name, List<CacheAspectSupport> aspects) {
    try {
      Class<?> type =
          beans.getBeanDefinition(name).isLazyInit() ? beans.getType(name, false) : null;
      if (type != null) {
        Class<?> target = ClassUtils.getUserClass(type);
        aspects.forEach(
            aspect -> classifyCacheableMethods(target, declaredMethods(target), aspect));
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

  private void classifyCacheableMethods(Object bean, CacheAspectSupport aspect) {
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
    classifyCacheableMethods(target, candidates, aspect);
  }

  private void classifyCacheableMethods(
      Class<?> target, List<Method> candidates, CacheAspectSupport aspect) {
    for (Method method : candidates) {
      Collection<CacheOperation> operations =
          requireNonNull(aspect.getCacheOperationSource()).getCacheOperations(method, target);
      if (operations == null) {
        continue;
      }
      for (CacheOperation operation : operations) {
        annotatedCacheNames.addAll(operation.getCacheNames());
        if (operation instanceof CacheableOperation cacheable) {
          Verdict verdict = classifyCaches(method, cacheable, aspect);
          Verdict obstacle =
              verdict.isProtected()
                  ? whyUnprotected(verdict, method, cacheable, operations, aspect)
                  : null;
          cacheNamesByMethod
              .computeIfAbsent(
                  methodSignature(method, target), absent -> new ConcurrentSkipListSet<>())
              .addAll(operation.getCacheNames());
          verdictByMethod.merge(
              methodSignature(method, target),
              obstacle == null ? verdict : obstacle,
              Verdict::orIfUnprotected);
        }
      }
    }
  }

  private @Nullable Verdict whyUnprotected(
      Verdict cacheVerdict,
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
        .anyMatch(each ->
            each instanceof CachePutOperation
                && (each.getCondition().isBlank() || each.getCondition().contains("#result")))) {
      return Verdict.unprotected("@CachePut makes it run on every call", false);
    }
    if (ReturnKind.of(method) == ReturnKind.UNSUPPORTED) {
      return Verdict.unprotected(
          "its asynchronous return type is not supported; use CompletableFuture, Mono or Flux,"
              + " or a suspend function with kotlinx-coroutines-reactor",
          true);
    }
    boolean cacheLoads =
        cacheVerdict.equals(Verdict.OWN)
            || (cacheVerdict.equals(Verdict.ADOPTED)
                && ReturnKind.of(method) == ReturnKind.BLOCKING);
    if (operation.isSync() && cacheLoads) {
      return null;
    }
    if (!operation.isSync() && !properties.isProtectAll()) {
      return Verdict.unprotected("paddock.protect-all is false, and no sync = true", false);
    }
    return isPaddocks.test(aspect)
        ? null
        : Verdict.unprotected(
            Objects.toString(
                    SpringFeatures.INTERCEPTOR_UNSUPPORTED_REASON,
                    "it is intercepted by " + aspect.getClass().getName())
                + (cacheLoads ? "; set sync = true" : ""),
            true);
  }

  private Verdict classifyCaches(
      Method method, CacheableOperation operation, CacheAspectSupport aspect) {
    String named = operation.getCacheResolver() + operation.getCacheManager();
    Object root = named.isEmpty() ? aspect.getCacheResolver() : beans.getSingleton(named);
    if (root == null && named.isEmpty()) {
      root = beans.getBean(CacheManager.class);
    }
    if (root instanceof SimpleCacheResolver simple) {
      root = simple.getCacheManager();
    }
    CacheSource source = sourcesByRoot.computeIfAbsent(root, CacheSource::new);
    Verdict best = null;
    String first = null;
    for (String cache : operation.getCacheNames()) {
      if (root instanceof CacheManager manager) {
        coordinatedCaches.recordManager(cache, manager);
      }
      Verdict verdict = classifier.classifyByName(source, cache);
      verdictByCache.merge(cache, verdict, Verdict::orIfUnprotected);
      if (first == null) {
        firstProtectedCacheByName.put(cache, cache);
        first = verdict.isProtected() ? cache : null;
      } else {
        firstProtectedCacheByName.putIfAbsent(cache, first);
      }
      verdict = classifier.classifyMethod(verdict, source, method);
      best = best == null ? verdict : best.orIfUnprotected(verdict);
    }
    return best == null
        ? classifier.classifyMethod(classifier.classifyByName(source, ""), source, method)
        : best;
  }

  /**
   * On a method's first miss, replaces the {@link Verdict} that was predicted for it at startup.
   *
   * @param unprotectedCache the cache that missed, or null if the load was protected
   */
  public void recordMiss(Method method, Object target, @Nullable Cache unprotectedCache) {
    if (methodsWithRecordedMiss.putIfAbsent(new MethodClassKey(method, target.getClass()), true)
        != null) {
      return;
    }
    Verdict verdict =
        unprotectedCache == null ? Verdict.ADOPTED : classifier.classifyResolved(unprotectedCache);
    if (unprotectedCache != null && verdict.isProtected()) {
      verdict = Verdict.UNSUPPORTED_CALL;
    }
    String name = methodSignature(method, AopProxyUtils.ultimateTargetClass(target));
    Verdict before = verdictByMethod.put(name, verdict);
    if (verdict.needsWarning()
        && (before == null || !before.needsWarning())
        && warnedReasons.add(verdict.reason())) {
      log.warn(name + " is not protected: " + verdict.reason());
    }
  }

  /**
   * Like {@link #recordMiss}, but ignores a cache that is normally protected. An unprotected miss
   * in that cache might be just the result of an outage.
   */
  public void recordMissIfNeverProtected(Method method, Object target, Cache cache) {
    if (!methodsWithRecordedMiss.containsKey(new MethodClassKey(method, target.getClass()))
        && !classifier.classifyResolved(cache).isProtected()) {
      recordMiss(method, target, cache);
    }
  }

  private static String methodSignature(Method method, Class<?> target) {
    Class<?> owner =
        method.getDeclaringClass().isAssignableFrom(target) && !Proxy.isProxyClass(target)
            ? target
            : method.getDeclaringClass();
    return Arrays.stream(method.getParameterTypes())
        .map(Class::getSimpleName)
        .collect(Collectors.joining(", ", owner.getName() + "." + method.getName() + "(", ")"));
  }

  private List<String> protectedMethods() {
    Set<String> unprotected = unprotectedMethods().keySet();
    return verdictByMethod.keySet().stream()
        .filter(method -> !unprotected.contains(method))
        .toList();
  }

  private Map<String, String> unprotectedMethods() {
    Map<String, String> reasons = new TreeMap<>();
    verdictByMethod.forEach((method, verdict) -> {
      String reason = verdict.isProtected() ? whySwitchedOff(method) : verdict.reason();
      if (reason != null) {
        reasons.put(method, reason);
      }
    });
    return reasons;
  }

  /**
   * Returns a method's cache names. If the method names no cache and the application has none of
   * Paddock's own caches, returns the placeholder "", which has the default protection mode.
   */
  private Set<String> cachesOf(String method) {
    Set<String> names = cacheNamesByMethod.getOrDefault(method, Set.of());
    return names.isEmpty() && !verdictByCache.containsValue(Verdict.OWN) ? Set.of("") : names;
  }

  /** Returns why protection is off for all of a method's caches, or null if it is on for any. */
  private @Nullable String whySwitchedOff(String method) {
    ProtectionSwitch protectionSwitch = beans.getBean(ProtectionSwitch.class);
    String reason = null;
    for (String cache : cachesOf(method)) {
      Verdict verdict = verdictByCache.getOrDefault(cache, Verdict.UNKNOWN);
      if (verdict.isProtected() || verdict.equals(Verdict.UNKNOWN)) {
        ProtectionMode mode = protectionSwitch.get(cache);
        if (mode == ProtectionMode.ON || verdict.equals(Verdict.OWN)) {
          return null;
        }
        reason =
            (cache.isEmpty() ? "its cache" : "cache " + cache)
                + " has protection="
                + mode.name().toLowerCase(Locale.ROOT);
      }
    }
    return reason;
  }

  private Map<String, String> modeByCache() {
    Map<String, String> modes = new TreeMap<>();
    verdictByCache.forEach((cache, verdict) -> modes.put(cache, verdict.mode()));
    return modes;
  }

  public Map<String, Object> describe() {
    Map<String, String> modes = modeByCache();
    adoption
        .stores()
        .forEach(store ->
            store.caches().forEach(cache -> modes.put(cache.name(), Verdict.ADOPTED.mode())));
    coordinatedCaches
        .coordinatedCacheNames()
        .forEach(cache -> modes.put(cache, Verdict.COORDINATED.mode()));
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
