/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside;
import dev.paddock.internal.aside.AsideFront;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.internal.load.CallTrace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Creates cache-asides on the engines of the adopted caches, one per connection factory. */
public final class TemplateAsides implements CacheAsideFactory, SmartInitializingSingleton {
  /** The methods by which a subclass could choose another key, value or database. */
  private static final Pattern ROUTING = Pattern.compile("opsForValue|execute|delete|Connection");

  private static final int MAX_AT_STARTUP = 1_024;

  /** Null if Paddock is switched off. */
  private final @Nullable Adoption adoption;

  private final Supplier<CallTrace> traces;

  /** Opening an engine looks up beans, so it waits until they exist, or for the first call. */
  private final Set<Declared> declared = ConcurrentHashMap.newKeySet();

  private volatile boolean started;

  private record Declared(String name, RedisTemplate<?, ?> template) {}

  public TemplateAsides(@Nullable Adoption adoption, Supplier<CallTrace> traces) {
    this.traces = traces;
    this.adoption = adoption;
  }

  @Override
  public <K, V> CacheAside<K, V> create(String name, RedisTemplate<K, V> template) {
    requireNonNull(template, "template");
    if (requireNonNull(name, "name").isEmpty() || name.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          "the name of a cache-aside must not be empty or have control characters");
    }
    if (!started && declared.size() < MAX_AT_STARTUP) {
      declared.add(new Declared(name, template));
    }
    boolean standard = isStandard(template.getClass());
    return new AsideFront<>(
        key -> new TemplateKey<>(template, standard, storeOf(template), name, key, traces));
  }

  /** Asked for each call, because applications replace and restart their factories. */
  private @Nullable AdoptedStore storeOf(RedisTemplate<?, ?> template) {
    RedisConnectionFactory factory = template.getConnectionFactory();
    return adoption == null || factory == null ? null : adoption.storeOf(factory);
  }

  private static boolean isStandard(Class<?> type) {
    return type == RedisTemplate.class
        || type == StringRedisTemplate.class
        || (Arrays.stream(type.getDeclaredMethods())
                .noneMatch(method -> ROUTING.matcher(method.getName()).find())
            && isStandard(requireNonNull(type.getSuperclass())));
  }

  /** Returns the names of those that were created during startup. */
  public List<String> names() {
    return declared.stream().map(Declared::name).toList();
  }

  @Override
  public void afterSingletonsInstantiated() {
    started = true;
    for (Declared aside : new ArrayList<>(declared)) {
      // A template that routes may need the context of a request.
      AdoptedStore store = isStandard(aside.template.getClass()) ? storeOf(aside.template) : null;
      if (store != null) {
        store.aside(aside.name);
      }
    }
  }
}
