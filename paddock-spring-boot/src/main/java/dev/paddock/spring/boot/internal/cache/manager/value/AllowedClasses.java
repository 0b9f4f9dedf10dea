/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/**
 * The allowlist of classes that one cache may deserialize. Thread-safe.
 *
 * <p>It holds the declared types, the types of their fields, subclasses of both, and classes that
 * this process has stored. Declaring a JDK type does not allow its subclasses. If no type is
 * declared, or one as general as {@code Object}, the application's data classes are allowed too.
 */
public final class AllowedClasses {
  private static final Set<Class<?>> CATCH_ALL_TYPES =
      Set.of(Object.class, Serializable.class, Comparable.class, Record.class, Enum.class);

  private final Set<Class<?>> declaredClasses = ConcurrentHashMap.newKeySet();
  private final Map<String, Class<?>> allowedByName = new ConcurrentHashMap<>();
  private volatile boolean hasDeclaredTypes;
  private volatile boolean declaresCatchAllType;
  private volatile List<String> applicationPackages = List.of();
  private volatile ClassLoader loader = AllowedClasses.class.getClassLoader();

  public void setLoaderAndPackages(ClassLoader classLoader, List<String> basePackages) {
    loader = classLoader;
    applicationPackages = basePackages.stream().map(name -> name + ".").toList();
  }

  /** Allows a cached method's return type, or a type that a configuration property names. */
  public void declare(Type type) {
    hasDeclaredTypes = true;
    allowTypeRecursively(type, true);
  }

  /** Allows a class that the application stores or asks for. */
  public void allow(Class<?> type) {
    if (ClassLayout.isJdk(type)) {
      return;
    }
    if (type.getName().startsWith("com.google.common.collect.")) {
      // Reject a Guava collection if a field or return type is declared with its Guava type. The
      // value would be restored as a JDK collection, which does not fit that declaration.
      if (hasDeclaredSupertype(type)) {
        throw new UnsupportedValueException(type, "is declared by its Guava type");
      }
    } else if (!type.getName().startsWith("org.hibernate.")) {
      allowClassAndFields(type);
    }
  }

  private void allowTypeRecursively(Type type, boolean inSignature) {
    if (type instanceof ParameterizedType parameterized) {
      allowClassAndFields((Class<?>) parameterized.getRawType());
      for (Type argument : parameterized.getActualTypeArguments()) {
        allowTypeRecursively(argument, inSignature);
      }
    } else if (type instanceof GenericArrayType array) {
      allowTypeRecursively(array.getGenericComponentType(), inSignature);
    } else if (type instanceof WildcardType wildcard) {
      allowTypeRecursively(wildcard.getUpperBounds()[0], inSignature);
    } else if (type instanceof Class<?> raw) {
      if (CATCH_ALL_TYPES.contains(raw) || raw.getTypeParameters().length > 0) {
        declaresCatchAllType = true;
      }
      allowClassAndFields(raw);
    } else if (inSignature) {
      // Resolve a type variable only in a method signature. A field such as Page<T>.content does
      // not need this, because allowing Page<Post> already allows the type argument Post.
      allowTypeRecursively(ResolvableType.forType(type).toClass(), false);
    }
  }

  private void allowClassAndFields(Class<?> type) {
    if (type.isArray()) {
      allowTypeRecursively(type.getComponentType(), false);
      return;
    }
    if (ClassLayout.isJdk(type)
        || allowedByName.containsKey(type.getName())
        || !declaredClasses.add(type)) {
      return;
    }
    try {
      for (Class<?> owner = type;
          owner != null && !owner.isEnum() && !ClassLayout.isJdk(owner);
          owner = owner.getSuperclass()) {
        for (Field field : owner.getDeclaredFields()) {
          if (!Modifier.isStatic(field.getModifiers())) {
            allowTypeRecursively(field.getGenericType(), false);
          }
        }
        if (owner.getGenericSuperclass() instanceof ParameterizedType parent) {
          for (Type argument : parent.getActualTypeArguments()) {
            allowTypeRecursively(argument, false);
          }
        }
      }
    } catch (LinkageError | TypeNotPresentException e) {
      // Skip the class if a field's type cannot be loaded. Storing an instance logs a warning.
      return;
    }
    allowedByName.put(type.getName(), type);
  }

  /** Resolves a stored class name. Rejects a class that is not allowed, without initializing it. */
  Class<?> resolve(String name) {
    Class<?> known = allowedByName.get(name);
    if (known != null) {
      return known;
    }
    Class<?> type;
    try {
      type = ClassUtils.forName(name, loader);
    } catch (ClassNotFoundException | LinkageError e) {
      throw new UnsupportedValueException("it names a class that this application does not have");
    }
    // Allow JDK classes, because a stored enum or array may name one. This is safe, because
    // ClassLayout refuses to instantiate a JDK class for a stored object.
    if (type.isArray()
        || (ClassLayout.isJdk(type) && (type.isPrimitive() || name.startsWith("java.")))) {
      return type;
    }
    boolean own = applicationPackages.stream().anyMatch(name::startsWith);
    boolean data = type.isRecord() || Serializable.class.isAssignableFrom(type);
    boolean comparator =
        Comparator.class.isAssignableFrom(type)
            && (own || declaredClasses.contains(type.getNestHost()));
    if (hasDeclaredSupertype(type)
        || comparator
        || isAllowedLibraryClass(type)
        || (own && data && (declaresCatchAllType || !hasDeclaredTypes))) {
      allowClassAndFields(type);
      return type;
    }
    // Allow the application's collection classes, which a method may return as a List or Map.
    if (own && (Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type))) {
      allowClassAndFields(type);
      return type;
    }
    throw new UnsupportedValueException(type, "is not among the types of this cache");
  }

  private static boolean isAllowedLibraryClass(Class<?> type) {
    return switch (type.getName()) {
      case "kotlin.collections.EmptyList",
          "kotlin.collections.EmptySet",
          "kotlin.collections.EmptyMap",
          "kotlin.Pair",
          "kotlin.Triple",
          "kotlin.Unit",
          "kotlin.UNINITIALIZED_VALUE",
          "org.springframework.data.domain.PageImpl",
          "org.springframework.data.domain.SliceImpl",
          "org.springframework.util.LinkedMultiValueMap" ->
          true;
      default -> false;
    };
  }

  private boolean hasDeclaredSupertype(Class<?> type) {
    return declaredClasses.stream().anyMatch(base -> base.isAssignableFrom(type));
  }
}
