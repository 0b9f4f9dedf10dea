/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.OwnCacheMarker;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisAccessor;

/**
 * The objects behind a cache manager, resolver or cache: decorators, delegates, caches and writers.
 * It reads fields instead of calling methods, because {@code getCache} creates caches and may need
 * a request's context. Not thread-safe.
 */
public final class CacheGraph {
  private final Set<Object> nodes = Collections.newSetFromMap(new IdentityHashMap<>());
  private final List<WriterField> writerFields = new ArrayList<>();
  private final Map<Class<?>, Map<@Nullable String, List<Cache>>> cachesByTypeAndName =
      new HashMap<>();

  /** A field that holds the innermost cache writer, or Paddock's proxy for it. */
  public record WriterField(SpringInternals.FieldReference field, RedisCacheWriter writer) {}

  public CacheGraph(@Nullable Object root) {
    visit(root);
  }

  public List<WriterField> writerFields() {
    return writerFields;
  }

  public <T> Stream<T> nodesOfType(Class<T> type) {
    return nodes.stream().filter(type::isInstance).map(type::cast);
  }

  /**
   * Returns the existing caches of a type that have a name. The first call for a type asks all its
   * caches for their names, which fails if one of them is a scoped bean outside its scope.
   */
  public <C extends Cache> Stream<C> cachesNamed(Class<C> type, String name) {
    return cachesByTypeAndName
        .computeIfAbsent(type, any -> indexByName(type))
        .getOrDefault(name, List.of())
        .stream()
        .map(type::cast);
  }

  private Map<@Nullable String, List<Cache>> indexByName(Class<? extends Cache> type) {
    Map<@Nullable String, List<Cache>> index = new HashMap<>();
    nodesOfType(type)
        .forEach(
            cache -> index.computeIfAbsent(cache.getName(), any -> new ArrayList<>()).add(cache));
    return index;
  }

  /** Returns whether a manager or cache is a proxy with no fixed target, such as a scoped bean. */
  public boolean hasUnresolvedProxy() {
    return nodes.stream()
        .anyMatch(node ->
            AopUtils.isAopProxy(node)
                && (node instanceof CacheManager || node instanceof Cache)
                && AopProxyUtils.getSingletonTarget(node) == null);
  }

  private void visit(@Nullable Object node) {
    if (node == null
        || !nodes.add(node)
        || node instanceof OwnCacheMarker
        || AdoptedWriter.interceptorOf(node) != null) {
      return;
    }
    if (AopUtils.isAopProxy(node)) {
      visit(AopProxyUtils.getSingletonTarget(node));
      return;
    }
    if (Proxy.isProxyClass(node.getClass())) {
      visit(Proxy.getInvocationHandler(node));
      return;
    }
    for (SpringInternals.FieldReference field : SpringInternals.fieldReferences(node)) {
      Object value = field.get();
      if (value instanceof RedisCacheWriter writer
          && (AdoptedWriter.interceptorOf(writer) != null
              || (hasSettableFields(node) && !wrapsAnotherWriter(writer)))) {
        writerFields.add(new WriterField(field, writer));
      }
      if (isCacheComponent(value)) {
        visit(value);
      } else if (value instanceof RedisConnectionFactory) {
        nodes.add(value);
      } else if (value instanceof RedisAccessor template) {
        nodes.add(template.getConnectionFactory());
      } else if (value != null) {
        cacheComponentsIn(value).forEach(this::visit);
      }
    }
  }

  private static boolean hasSettableFields(Object node) {
    return !node.getClass().isRecord() && !node.getClass().isHidden();
  }

  private static boolean wrapsAnotherWriter(RedisCacheWriter writer) {
    Object plain = SpringInternals.unwrapProxy(writer);
    Object target =
        Proxy.isProxyClass(plain.getClass()) ? Proxy.getInvocationHandler(plain) : plain;
    return hasSettableFields(target)
        && SpringInternals.fieldReferences(target).stream()
            .anyMatch(field -> field.get() instanceof RedisCacheWriter);
  }

  private static boolean isCacheComponent(@Nullable Object value) {
    return value instanceof CacheManager
        || value instanceof CacheResolver
        || value instanceof Cache
        || value instanceof RedisCacheWriter;
  }

  /**
   * Returns the caches, managers, resolvers and writers in an array, JDK collection or JDK map.
   * Other collections may be remote, and are skipped. It stops at the first unrelated element, so
   * that it never iterates over cached data.
   */
  private static List<?> cacheComponentsIn(Object container) {
    Collection<?> elements = List.of();
    if (container instanceof Object[] array) {
      elements = Arrays.asList(array);
    } else if (container.getClass().getName().startsWith("java.util.")) {
      if (container instanceof Map<?, ?> map) {
        elements = map.values();
      } else if (container instanceof Collection<?> collection) {
        elements = collection;
      }
    }
    try {
      return elements.stream().takeWhile(CacheGraph::isCacheComponent).toList();
    } catch (ConcurrentModificationException e) {
      // Skipping the collection is safe: its caches are adopted when a method first uses them.
      return List.of();
    }
  }
}
