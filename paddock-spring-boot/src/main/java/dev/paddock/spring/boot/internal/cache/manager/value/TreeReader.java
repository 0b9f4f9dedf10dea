/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** Rebuilds a value from the tree of {@link TreeWriter}. A malformed tree throws. */
public final class TreeReader {
  private final AllowedClasses classes;
  private final boolean sharesImmutables;
  private final List<@Nullable Object> objectsById = new ArrayList<>();
  private final BitSet fullyReadIds = new BitSet();
  private final BitSet idsInCycle = new BitSet();
  private final List<Runnable> deferredAdditions = new ArrayList<>();

  private TreeReader(AllowedClasses classes, boolean sharesImmutables) {
    this.classes = classes;
    this.sharesImmutables = sharesImmutables;
  }

  /** Parses the text of every scalar, as a process that finds the tree stored would. */
  public static Object read(List<?> tree, AllowedClasses classes) {
    return new TreeReader(classes, false).readRoot(tree);
  }

  /** Like {@link #read}, but quicker, because the copy shares the original's immutable scalars. */
  public static Object copy(List<?> tree, AllowedClasses classes) {
    return new TreeReader(classes, true).readRoot(tree);
  }

  private Object readRoot(List<?> tree) {
    Object value = requireNonNull(readNode(tree.get(0)));
    deferredAdditions.forEach(Runnable::run);
    return value;
  }

  private @Nullable Object readNode(@Nullable Object node) {
    if (node == null
        || node instanceof String
        || node instanceof Boolean
        || node instanceof Integer) {
      return node;
    }
    if (sharesImmutables && node instanceof ScalarNode scalar) {
      return scalar.value;
    }
    List<?> parts = (List<?>) node;
    String tag = (String) parts.get(0);
    ScalarType scalar = ScalarType.named(tag);
    if (scalar != null) {
      return scalar.parse().apply((String) parts.get(1));
    }
    return switch (tag) {
      case "ref" -> resolveReference((Integer) parts.get(1));
      case "enum" -> enumConstant(classes.resolve((String) parts.get(1)), (String) parts.get(2));
      case "optional" -> Optional.ofNullable(readNode(parts.get(1)));
      case "entry" ->
          new AbstractMap.SimpleImmutableEntry<>(readNode(parts.get(1)), readNode(parts.get(2)));
      case "mutableEntry" ->
          new AbstractMap.SimpleEntry<>(readNode(parts.get(1)), readNode(parts.get(2)));
      default -> readReferenceable(tag, parts);
    };
  }

  private Object readReferenceable(String tag, List<?> parts) {
    int id = objectsById.size();
    objectsById.add(null);
    Object value =
        switch (tag) {
          case "array" ->
              readArray(id, classes.resolve((String) parts.get(1)), (List<?>) parts.get(2));
          case "object" -> readInstance(id, classes.resolve((String) parts.get(1)), parts);
          default -> readContainer(id, CollectionKind.valueOf(tag), parts);
        };
    objectsById.set(id, value);
    fullyReadIds.set(id);
    return value;
  }

  private Object resolveReference(int id) {
    Object value = objectsById.get(id);
    if (value == null) {
      throw new UnsupportedValueException("it has a record that contains itself");
    }
    if (!fullyReadIds.get(id)) {
      idsInCycle.set(id);
    }
    return value;
  }

  @SuppressWarnings({"unchecked", "rawtypes"}) // valueOf rejects a class that is not an enum
  private static Object enumConstant(Class<?> type, String name) {
    return Enum.valueOf((Class) type, name);
  }

  private Object readArray(int id, Class<?> component, List<?> items) {
    Object array = Array.newInstance(component, items.size());
    objectsById.set(id, array);
    for (int i = 0; i < items.size(); i++) {
      Array.set(array, i, readNode(items.get(i)));
    }
    return array;
  }

  private Object readContainer(int id, CollectionKind kind, List<?> parts) {
    Object backing = kind.createEmpty(readNode(parts.get(1)));
    Object view = kind.wrapIfReadOnly(backing);
    objectsById.set(id, view);
    return addItemsOrDefer(backing, (List<?>) parts.get(2)) && !idsInCycle.get(id)
        ? kind.restoreOriginalClass(view)
        : view;
  }

  /**
   * Adds the items to a collection. Keys in a reference cycle can't be hashed or compared yet. If
   * there may be such keys, returns false, and adds the items once the whole tree has been read.
   */
  private boolean addItemsOrDefer(Object container, List<?> nodes) {
    List<@Nullable Object> items = new ArrayList<>(nodes.size());
    boolean objectKeys = false;
    for (Object node : nodes) {
      Object item = readNode(node);
      boolean key = container instanceof Map ? items.size() % 2 == 0 : !(container instanceof List);
      if (key && item instanceof java.net.URL) {
        throw new UnsupportedValueException("it has a URL as a key, and hashing one queries DNS");
      }
      objectKeys |= key && item != null && !(item instanceof Enum) && ScalarType.of(item) == null;
      items.add(item);
    }
    if (objectKeys && !idsInCycle.isEmpty()) {
      deferredAdditions.add(() -> CollectionKind.addItems(container, items));
      return false;
    }
    CollectionKind.addItems(container, items);
    return true;
  }

  private Object readInstance(int id, Class<?> type, List<?> parts) {
    ClassLayout layout = ClassLayout.of(type);
    Map<?, ?> stored = (Map<?, ?>) parts.get(2);
    FieldNodes inOrder = stored instanceof FieldNodes own && own.layout.equals(layout) ? own : null;
    if (inOrder == null && !stored.keySet().containsAll(layout.fields.keySet())) {
      throw new UnsupportedValueException(type, "has fields that the stored value lacks");
    }
    Object instance = type.isRecord() ? null : layout.instantiate();
    objectsById.set(id, instance);
    @Nullable Object[] values = inOrder == null ? readByName(layout, stored) : readInOrder(inOrder);
    if (instance == null) {
      instance = layout.instantiate(values);
    } else {
      if (layout.superclassKind != null) {
        (instance instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) instance).clear();
        addItemsOrDefer(instance, (List<?>) parts.get(3));
      }
      int next = 0;
      for (Field field : layout.fields.values()) {
        ReflectionUtils.setField(field, instance, values[next++]);
      }
    }
    Field field = layout.singletonFields.get((String) parts.get(4));
    Object constant = field == null ? null : ReflectionUtils.getField(field, null);
    return constant != null && TreeWriter.sameContent(constant, instance) ? constant : instance;
  }

  private @Nullable Object[] readInOrder(FieldNodes fields) {
    @Nullable Object[] values = new @Nullable Object[fields.nodes.length];
    Arrays.setAll(values, i -> readNode(fields.nodes[i]));
    return values;
  }

  private @Nullable Object[] readByName(ClassLayout layout, Map<?, ?> stored) {
    // Also read the stored fields that the class lacks. A "ref" node identifies an object by its
    // position in the tree, so skipping an object would shift all later positions.
    Map<Object, @Nullable Object> values = new HashMap<>();
    stored.forEach((name, node) -> values.put(name, readNode(node)));
    return layout.fields.keySet().stream().map(values::get).toArray();
  }
}
