/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

import dev.paddock.spring.boot.internal.cache.ImmutableValues;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Turns a value into a tree of JSON types by reading its fields. Getters and annotations play no
 * part.
 *
 * <p>Null, strings, booleans and integers stand for themselves. Every other node is a list:
 *
 * <pre>
 * [scalar name, text]
 * ["enum", class, constant]
 * ["optional", node]
 * ["entry" or "mutableEntry", key, value]
 * ["array", component class, items]
 * [container name, parameter, items]
 * ["object", class, fields, items or null, static constant or null]
 * ["ref", n]    the nth array, container or object, counted from 0
 * </pre>
 */
public final class TreeWriter {
  /** Keeps recursion within a thread's stack and JSON nesting within Jackson's limit. */
  private static final int MAX_DEPTH = 240;

  private enum Purpose {
    COPY_OR_KEY,
    STORAGE,
    COMPARISON
  }

  /**
   * The tree of a value that is to be stored.
   *
   * @param nodes the root node, as a one-element list
   * @param fieldNames the names of the fields of all objects
   * @param hasReferences whether it refers to one object twice, which plain JSON can't express
   * @param hasCollectionSubclass whether an object extends a JDK collection. The tree then lacks
   *     that collection's comparator, which only {@link #sameContent} compares
   */
  public record Tree(
      List<@Nullable Object> nodes,
      Set<String> fieldNames,
      boolean hasReferences,
      boolean hasCollectionSubclass) {}

  private final Set<ClassLayout> layouts = new HashSet<>();
  private final IdentityHashMap<Object, Integer> ids = new IdentityHashMap<>();
  private final Consumer<Class<?>> classListener;
  private final Purpose purpose;
  private int depth;
  private boolean hasReferences;

  private TreeWriter(Consumer<Class<?>> classListener, Purpose purpose) {
    this.classListener = classListener;
    this.purpose = purpose;
  }

  /** Returns a value's tree as a one-element list, and reports each class that the value uses. */
  public static List<@Nullable Object> write(Object value, Consumer<Class<?>> classes) {
    return list(new TreeWriter(classes, Purpose.COPY_OR_KEY).writeNode(value));
  }

  /** Like {@link #write}, but rejects a value that may have a secret in a transient field. */
  public static Tree writeForStorage(Object value, Consumer<Class<?>> classes) {
    TreeWriter writer = new TreeWriter(classes, Purpose.STORAGE);
    List<@Nullable Object> nodes = list(writer.writeNode(value));
    Set<String> fieldNames = new HashSet<>();
    boolean hasCollectionSubclass = false;
    for (ClassLayout layout : writer.layouts) {
      fieldNames.addAll(layout.fields.keySet());
      hasCollectionSubclass |= layout.superclassKind != null;
    }
    return new Tree(nodes, fieldNames, writer.hasReferences, hasCollectionSubclass);
  }

  /** Compares two values field by field, ignoring which class implements a JDK collection. */
  public static boolean sameContent(Object first, Object second) {
    return Objects.equals(
        new TreeWriter(type -> {}, Purpose.COMPARISON).writeNode(first),
        new TreeWriter(type -> {}, Purpose.COMPARISON).writeNode(second));
  }

  private @Nullable Object writeNode(@Nullable Object value) {
    if (value == null
        || value instanceof String
        || value instanceof Boolean
        || value instanceof Integer) {
      return value;
    }
    ScalarType scalar = ScalarType.of(value);
    if (scalar != null) {
      return ImmutableValues.isImmutable(value)
          ? new ScalarNode(scalar, value)
          : list(scalar.name(), scalar.format().apply(value));
    }
    if (value instanceof Enum<?> constant) {
      return list("enum", reportClassAndGetName(constant.getDeclaringClass()), constant.name());
    }
    if (++depth > MAX_DEPTH) {
      throw new UnsupportedValueException("it is nested more than " + MAX_DEPTH + " levels deep");
    }
    Object node = writeComposite(HibernateProxies.unwrap(value));
    depth--;
    return node;
  }

  private Object writeComposite(Object value) {
    Class<?> type = value.getClass();
    if (value instanceof Optional<?> optional) {
      return list("optional", writeNode(optional.orElse(null)));
    }
    if (value instanceof Map.Entry<?, ?> entry && ClassLayout.isJdk(type)) {
      boolean readOnly = type.getName().matches(".*(Immutable|Unmodifiable|KeyValueHolder).*");
      return list(
          readOnly ? "entry" : "mutableEntry",
          writeNode(entry.getKey()),
          writeNode(entry.getValue()));
    }
    CollectionKind kind = CollectionKind.of(value);
    // Ignore the identity of empty collections, which factories such as List.of() may share.
    if (forComparison() && kind != null && CollectionKind.items(value).isEmpty()) {
      return list(writeNode(kind.constructorArgument(value)));
    }
    Integer id = ids.putIfAbsent(value, ids.size());
    if (id != null) {
      hasReferences = true;
      return list("ref", id);
    }
    if (type.isArray()) {
      List<@Nullable Object> items = new ArrayList<>();
      for (int i = 0; i < Array.getLength(value); i++) {
        items.add(writeNode(Array.get(value, i)));
      }
      return list("array", reportClassAndGetName(type.getComponentType()), items);
    }
    if (kind == null) {
      return writeInstance(value);
    }
    classListener.accept(type);
    return list(
        forComparison() ? "" : kind.name(),
        writeNode(kind.constructorArgument(value)),
        writeItems(value));
  }

  private Object writeInstance(Object value) {
    ClassLayout layout = ClassLayout.of(value.getClass());
    if (purpose == Purpose.STORAGE) {
      layout.rejectTransientData(value);
    }
    if (layouts.add(layout)) {
      classListener.accept(value.getClass());
    }
    String type = value.getClass().getName();
    if (type.startsWith("kotlin.") && type.endsWith("LazyImpl")) {
      // Evaluate a Kotlin lazy property, so that its value is stored instead of its lambda.
      Method getter = ClassUtils.getMethod(value.getClass(), "getValue");
      ReflectionUtils.makeAccessible(getter);
      ReflectionUtils.invokeMethod(getter, value);
    }
    @Nullable Object[] nodes = new @Nullable Object[layout.fields.size()];
    int next = 0;
    for (Field field : layout.fields.values()) {
      nodes[next++] = writeNode(ReflectionUtils.getField(field, value));
    }
    Object fields = new FieldNodes(layout, nodes);
    if (forComparison() && layout.superclassKind != null) {
      fields = list(fields, writeNode(layout.superclassKind.constructorArgument(value)));
    }
    Object items = layout.superclassKind == null ? null : writeItems(value);
    return list(
        "object", type, fields, items, forComparison() ? null : singletonFieldName(layout, value));
  }

  @SuppressWarnings("ReferenceEquality") // An equal value is not the same object.
  private static @Nullable String singletonFieldName(ClassLayout layout, Object value) {
    for (Field field : layout.singletonFields.values()) {
      if (ReflectionUtils.getField(field, null) == value) {
        return field.getName();
      }
    }
    return null;
  }

  private Object writeItems(Object container) {
    List<@Nullable Object> items = CollectionKind.items(container);
    for (int i = 0; i < items.size(); i++) {
      items.set(i, writeNode(items.get(i)));
    }
    // Compare these two map types without their order, because a copy may iterate differently.
    boolean unordered = container instanceof ConcurrentHashMap || container instanceof Hashtable;
    return forComparison() && unordered ? CollectionKind.addItems(new HashMap<>(), items) : items;
  }

  private boolean forComparison() {
    return purpose == Purpose.COMPARISON;
  }

  private String reportClassAndGetName(Class<?> type) {
    classListener.accept(type);
    return type.getName();
  }

  private static List<@Nullable Object> list(@Nullable Object... parts) {
    return Arrays.asList(parts);
  }
}
