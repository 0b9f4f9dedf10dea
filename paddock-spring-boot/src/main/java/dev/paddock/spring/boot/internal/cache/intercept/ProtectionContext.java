/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.intercept;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheProblem;
import dev.paddock.Paddock;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.ListenerBeans;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.ReturnKind;
import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import dev.paddock.spring.boot.internal.cache.adopt.Adoption;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterRegistry;
import dev.paddock.spring.boot.internal.cache.coordinated.CoordinatedCaches;
import dev.paddock.spring.boot.internal.cache.load.CallTrace;
import dev.paddock.spring.boot.internal.cache.manager.CacheMethods;
import dev.paddock.spring.boot.internal.cache.manager.NativeCache;
import dev.paddock.spring.boot.internal.cache.manager.SpringKeyFormat;
import dev.paddock.spring.boot.internal.cache.summary.ProtectionSummary;
import dev.paddock.spring.boot.internal.context.CallerScope;
import dev.paddock.spring.boot.internal.context.TaskDecorators;
import dev.paddock.spring.boot.internal.settings.LoadLimits;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.core.task.TaskDecorator;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.util.ClassUtils;

/** Sets up stampede protection for an application context, and serves its cache interceptor. */
public final class ProtectionContext implements SmartInitializingSingleton, DisposableBean {
  public static final String BEAN_NAME = "paddockProtection";

  private record ValueTypeDeclaration(String cache, Method method, Class<?> target) {}

  private final ConfigurableListableBeanFactory beans;
  private final PaddockProperties properties;
  private final Adoption adoption;
  private final CoordinatedCaches coordinatedCaches;
  private final ProtectionSummary summary;
  private final ListenerBeans<?> listeners;
  private final Supplier<?> customizers;
  private final Supplier<Optional<TaskDecorator>> taskDecorator;
  private final AtomicBoolean warnedOfDecorator = new AtomicBoolean();
  private final Set<ValueTypeDeclaration> declaredValueTypes = ConcurrentHashMap.newKeySet();
  private volatile Supplier<CallTrace> traceSupplier = () -> CallTrace.NONE;

  public ProtectionContext(
      ConfigurableListableBeanFactory beans,
      PaddockProperties properties,
      Adoption adoption,
      ListenerBeans<?> listeners,
      Supplier<?> customizers) {
    this.beans = beans;
    this.properties = properties;
    this.adoption = adoption;
    this.coordinatedCaches =
        new CoordinatedCaches(properties, adoption, () -> SpringKeyFormat.INSTANCE);
    this.summary =
        new ProtectionSummary(
            beans,
            properties,
            adoption,
            coordinatedCaches,
            ProtectingCacheInterceptor.class::isInstance);
    this.listeners = listeners;
    this.customizers = customizers;
    this.taskDecorator =
        Beans.memoize(() ->
            Optional.ofNullable(TaskDecorators.find(beans.getBeanProvider(TaskDecorator.class))));
  }

  /** Creates the customizer beans now, so that no cached call has to. Returns true on success. */
  public boolean tryCreateCustomizers() {
    return Beans.tryCreateEagerly(customizers);
  }

  @Override
  public void afterSingletonsInstantiated() {
    listeners.resolveListeners();
    var _ = customizers.get();
    LoadLimits.validate(properties, beans);
    for (String factory : beans.getBeanNamesForType(RedisConnectionFactory.class, false, false)) {
      beans.registerDependentBean(factory, BEAN_NAME);
    }
    List<CacheAspectSupport> aspects = Beans.existingSingletons(beans, CacheAspectSupport.class);
    aspects.forEach(aspect -> adoption.adopt(aspect.getCacheResolver()));
    Stream.of(CacheManager.class, CacheResolver.class, Cache.class)
        .forEach(type -> Beans.existingSingletons(beans, type).forEach(adoption::adopt));
    if (properties.isRequireRedis() && adoption.stores().isEmpty()) {
      beans.getBeansOfType(Paddock.class);
    }
    if (protectsNonSyncMethods()
        && adoption.stores().stream().allMatch(store -> WriterRegistry.of(store).isEmpty())
        && !Beans.existingSingletons(beans, CacheMethods.class).isEmpty()) {
      aspects.stream()
          .filter(aspect ->
              aspect instanceof CacheInterceptor && !(aspect instanceof ProtectingCacheInterceptor))
          .forEach(custom ->
              custom.setCacheOperationSource(
                  new SyncCacheOperationSource(requireNonNull(custom.getCacheOperationSource()))));
    }
    coordinatedCaches.start(beans);
    var _ = taskDecorator.get();
    traceSupplier = CallTrace.supplierFrom(beans);
    summary.inspectBeansAndLog(aspects);
  }

  @Override
  public void destroy() {
    adoption.close();
  }

  /** Returns the existing Paddock beans, plus the instance for each adopted connection factory. */
  public static List<Paddock> engines(ConfigurableListableBeanFactory beans) {
    return Stream.concat(
            Beans.existingSingletons(beans, Paddock.class).stream(),
            adoptedStores(beans).map(AdoptedStore::paddock))
        .toList();
  }

  public static Stream<AdoptedStore> adoptedStores(ConfigurableListableBeanFactory beans) {
    return Beans.existingSingletons(beans, ProtectionContext.class).stream()
        .flatMap(protection -> protection.adoption.stores().stream());
  }

  public static List<CacheProblem> problems(ConfigurableListableBeanFactory beans) {
    return engines(beans).stream().flatMap(engine -> engine.problems().stream()).toList();
  }

  public Adoption adoption() {
    return adoption;
  }

  CoordinatedCaches coordinatedCaches() {
    return coordinatedCaches;
  }

  public ProtectionSummary summary() {
    return summary;
  }

  boolean protectsNonSyncMethods() {
    return properties.isProtectAll();
  }

  CallerScope captureScope(Method method) {
    return CallerScope.capture(
        taskDecorator.get().orElse(null), failure -> onDecoratorFailure(method, failure));
  }

  /**
   * Lets a suspend function run anyway, because its coroutine brings its own thread-locals. Any
   * other method fails, because it could otherwise cache the wrong tenant's data.
   */
  private void onDecoratorFailure(Method method, Throwable failure) {
    if (ReturnKind.of(method) != ReturnKind.SUSPENDING) {
      CallerContext.rethrow(failure);
    } else if (!warnedOfDecorator.getAndSet(true)) {
      Logs.of(ProtectionContext.class)
          .warn(
              "The TaskDecorator failed, so "
                  + ClassUtils.getQualifiedMethodName(method)
                  + " may lack its caller's thread-locals. This is logged once.",
              failure);
    }
  }

  /** Captures the calling thread's tracing context. Calls during startup are not traced. */
  public CallTrace captureTrace() {
    return traceSupplier.get();
  }

  /**
   * Prepares a cache that may have been unknown at startup. An application's cache is adopted. For
   * one of Paddock's own caches, the method's value type is registered.
   */
  void prepareCache(Cache cache, CacheOperation operation, Method method, Class<?> target) {
    Object backend = nativeCache(cache);
    if (!(backend instanceof dev.paddock.Cache)) {
      if (!AdoptedWriter.isAdopted(backend)) {
        adoption.adoptIfNew(cache);
      }
    } else if (!(operation instanceof CacheEvictOperation)
        && !operation.getCacheNames().contains(cache.getName())) {
      ValueTypeDeclaration declaration = new ValueTypeDeclaration(cache.getName(), method, target);
      if (!declaredValueTypes.contains(declaration)) {
        Type type = CacheMethods.valueType(method, target);
        if (type != null) {
          Beans.existingSingletons(beans, CacheMethods.class)
              .forEach(methods ->
                  methods
                      .getOrAddCodec(cache.getName())
                      .declare(type, ClassUtils.getQualifiedMethodName(method, target)));
        }
        declaredValueTypes.add(declaration);
      }
    }
  }

  /** Returns what backs a cache. For one of Paddock's own caches, that is the engine's cache. */
  public static @Nullable Object nativeCache(Cache cache) {
    try {
      Object backend = cache.getNativeCache();
      return backend instanceof NativeCache own ? own.engine() : backend;
    } catch (RuntimeException e) {
      // Ignore the failure. Spring's interceptor never calls getNativeCache(), so even a cache that
      // works with Spring may throw here.
      return null;
    }
  }
}
