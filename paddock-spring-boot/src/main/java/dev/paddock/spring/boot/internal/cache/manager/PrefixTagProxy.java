/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.Cache;
import dev.paddock.CallOptions;
import dev.paddock.Loader;
import dev.paddock.internal.cache.adopt.Protector;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tags every value with its computed prefix, so that one tenant can be cleared without the others.
 * The proxy wraps the engine's cache, so that it also sees writes via {@code getNativeCache()}.
 */
@SuppressWarnings("unchecked") // Spring's cache keys and values are plain objects.
final class PrefixTagProxy implements InvocationHandler {
  private final Cache<Object, Object> target;
  private final PrefixedKeyFormat keyFormat;

  private PrefixTagProxy(Cache<Object, Object> target, PrefixedKeyFormat keyFormat) {
    this.target = target;
    this.keyFormat = keyFormat;
  }

  static Cache<Object, Object> wrap(Cache<Object, Object> target, PrefixedKeyFormat keys) {
    return (Cache<Object, Object>)
        Proxy.newProxyInstance(
            Cache.class.getClassLoader(),
            new Class<?>[] {Cache.class, Protector.Provider.class},
            new PrefixTagProxy(target, keys));
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
  public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    Object[] args = arguments == null ? new Object[0] : arguments;
    int last = args.length - 1;
    if (method.getName().equals("equals")) {
      return proxy == args[0];
    } else if (last > 0 && args[last] instanceof CallOptions<?, ?> options) {
      args[last] = withPrefixTag(args[0], (CallOptions<Object, Object>) options);
    } else if (method.getName().equals("refresh") && args.length == 2) {
      return target.refresh(
          args[0], (Loader<Object, Object>) args[1], withPrefixTag(args[0], target.options()));
    } else if (method.isDefault()) {
      // A default method calls the overload with options on this proxy, which then adds the tag.
      return InvocationHandler.invokeDefault(proxy, method, args);
    }
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  private CallOptions<Object, Object> withPrefixTag(
      Object key, CallOptions<Object, Object> options) {
    String tag = keyFormat.tagOf(key);
    return tag == null
        ? options
        : options.tags(
            Stream.concat(options.tags().stream(), Stream.of(tag)).toArray(String[]::new));
  }
}
