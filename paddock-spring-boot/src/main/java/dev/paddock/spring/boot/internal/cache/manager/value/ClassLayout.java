/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.lang.reflect.RecordComponent;
import java.util.AbstractCollection;
import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/** The instance fields of a class outside the JDK, and the way to instantiate it. */
final class ClassLayout {
  private static final SpringObjenesis OBJENESIS = new SpringObjenesis();
  private static final Set<Class<?>> STATELESS_SUPERCLASSES =
      Set.of(
          Object.class,
          Record.class,
          Number.class,
          AbstractCollection.class,
          AbstractList.class,
          AbstractSet.class,
          AbstractMap.class);
  private static final ClassValue<ClassLayout> LAYOUTS =
      new ClassValue<>() {
        @Override
        protected ClassLayout computeValue(Class<?> type) {
          return new ClassLayout(type);
        }
      };

  /** Instance fields by stored name, in component order for a record. */
  final Map<String, Field> fields = new LinkedHashMap<>();

  /** Static final fields that may hold an instance of the class, as in a Kotlin object. */
  final Map<String, Field> singletonFields = new HashMap<>();

  private final List<Field> transientFields = new ArrayList<>();

  final @Nullable CollectionKind superclassKind;

  private final Class<?> type;
  private final @Nullable Constructor<?> constructor;

  private ClassLayout(Class<?> type) {
    this.type = type;
    if (type.isHidden() || Proxy.isProxyClass(type) || type.getName().contains("CGLIB$$")) {
      throw new UnsupportedValueException(type, "is a proxy or a lambda");
    }
    if (isJdk(type)
        || AutoCloseable.class.isAssignableFrom(type)
        || type.getName().startsWith("org.hibernate.")) {
      throw new UnsupportedValueException(type, "is not a supported value type");
    }
    Class<?> owner = type;
    for (; !isJdk(owner); owner = requireNonNull(owner.getSuperclass())) {
      for (Field field : owner.getDeclaredFields()) {
        addField(field);
      }
    }
    superclassKind = CollectionKind.ofClass(owner);
    if (superclassKind == null && !STATELESS_SUPERCLASSES.contains(owner)) {
      throw new UnsupportedValueException(type, "extends " + owner.getName());
    }
    List<Class<?>> parameters = new ArrayList<>();
    if (type.isRecord()) {
      for (RecordComponent component : type.getRecordComponents()) {
        fields.put(component.getName(), requireNonNull(fields.remove(component.getName())));
        parameters.add(component.getType());
      }
    }
    try {
      constructor =
          type.isRecord() || superclassKind != null
              ? ReflectionUtils.accessibleConstructor(type, parameters.toArray(Class<?>[]::new))
              : null;
    } catch (NoSuchMethodException e) {
      throw new UnsupportedValueException(type, "is a collection without a default constructor");
    }
  }

  static ClassLayout of(Class<?> type) {
    return LAYOUTS.get(type);
  }

  static boolean isJdk(Class<?> type) {
    String module = type.getModule().getName();
    return module != null && (module.startsWith("java.") || module.startsWith("jdk."));
  }

  private void addField(Field field) {
    if (Modifier.isStatic(field.getModifiers())) {
      if (Modifier.isFinal(field.getModifiers())
          && field.getType().isAssignableFrom(type)
          && field.trySetAccessible()) {
        singletonFields.putIfAbsent(field.getName(), field);
      }
      return;
    }
    if (!field.trySetAccessible()) {
      throw new UnsupportedValueException(type, "is in a module that is not open");
    }
    // Reject a custom hash table. It may depend on identity hash codes, and those differ in a copy.
    if (field.getType().isArray()
        && (Set.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type))) {
      throw new UnsupportedValueException(type, "has its own hash table");
    }
    if (Modifier.isTransient(field.getModifiers())) {
      transientFields.add(field);
    }
    String name = field.getName();
    while (fields.putIfAbsent(name, field) != null) {
      name = "super." + name;
    }
  }

  /**
   * Throws if a transient field holds anything but a primitive, a flag or an empty value. The
   * application may rely on that modifier to keep a secret out of Redis, as Java serialization
   * does.
   */
  void rejectTransientData(Object instance) {
    for (Field field : transientFields) {
      Object value = ReflectionUtils.getField(field, instance);
      if (value != null
          && !field.getType().isPrimitive()
          && !(value instanceof Boolean)
          && !ObjectUtils.isEmpty(HibernateProxies.unwrap(value))) {
        throw new UnsupportedValueException(
            type, "may have a secret in its transient field " + field.getName());
      }
    }
  }

  /** Creates an instance. Only records and subclasses of JDK collections run a constructor. */
  Object instantiate(@Nullable Object... components) {
    try {
      return constructor == null
          ? OBJENESIS.newInstance(type)
          : constructor.newInstance(components);
    } catch (ReflectiveOperationException e) {
      throw new UnsupportedValueException(type, "has a constructor that rejects the stored value");
    }
  }
}
