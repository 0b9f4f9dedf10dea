/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.Properties;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Spliterator;
import java.util.Stack;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.LinkedCaseInsensitiveMap;

/** A kind of collection or map. The constant names are part of the stored format. */
// Element types are erased here, and the application chose the collection classes.
@SuppressWarnings({"unchecked", "rawtypes", "JdkObsolete"})
enum CollectionKind {
  ARRAY_LIST(ArrayList.class),
  LINKED_LIST(LinkedList.class),
  VECTOR(Vector.class),
  STACK(Stack.class),
  COPY_ON_WRITE_LIST(CopyOnWriteArrayList.class),
  ARRAYS_AS_LIST(Arrays.asList().getClass()),
  SMALL_LIST_OF(List.of(1).getClass()),
  LIST_OF(List.of().getClass()),
  EMPTY_LIST(Collections.emptyList().getClass()),
  SINGLETON_LIST(Collections.singletonList(1).getClass()),
  ARRAY_DEQUE(ArrayDeque.class),
  CONCURRENT_QUEUE(ConcurrentLinkedQueue.class),
  PRIORITY_QUEUE(PriorityQueue.class),
  HASH_SET(HashSet.class),
  LINKED_HASH_SET(LinkedHashSet.class),
  TREE_SET(TreeSet.class),
  SKIP_LIST_SET(ConcurrentSkipListSet.class),
  COPY_ON_WRITE_SET(CopyOnWriteArraySet.class),
  ENUM_SET(EnumSet.class),
  SET_OF(Set.of().getClass()),
  HASH_MAP(HashMap.class),
  LINKED_HASH_MAP(LinkedHashMap.class),
  TREE_MAP(TreeMap.class),
  SKIP_LIST_MAP(ConcurrentSkipListMap.class),
  CONCURRENT_MAP(ConcurrentHashMap.class),
  HASHTABLE(Hashtable.class),
  PROPERTIES(Properties.class),
  ENUM_MAP(EnumMap.class),
  CASE_INSENSITIVE_MAP(LinkedCaseInsensitiveMap.class),
  MAP_OF(Map.of().getClass()),
  READ_ONLY_LIST(List.class),
  READ_ONLY_SET(Set.class),
  READ_ONLY_SORTED_SET(SortedSet.class),
  READ_ONLY_MAP(Map.class),
  READ_ONLY_SORTED_MAP(SortedMap.class);

  /** Stateless JDK comparators. The index is part of the stored format. */
  private static final List<Comparator<String>> COMPARATORS =
      List.of(Comparator.naturalOrder(), Comparator.reverseOrder(), String.CASE_INSENSITIVE_ORDER);

  private static final Map<Class<?>, CollectionKind> BY_CLASS = new HashMap<>();

  static {
    for (CollectionKind kind : values()) {
      BY_CLASS.put(kind.type, kind);
    }
    BY_CLASS.put(Set.of(1).getClass(), SET_OF);
    BY_CLASS.put(Map.of(1, 1).getClass(), MAP_OF);
  }

  private final Class<?> type;

  CollectionKind(Class<?> type) {
    this.type = type;
  }

  static @Nullable CollectionKind ofClass(Class<?> type) {
    return BY_CLASS.get(type);
  }

  static @Nullable CollectionKind of(Object value) {
    if (!(value instanceof Collection || value instanceof Map)) {
      return null;
    }
    Class<?> type = value.getClass();
    CollectionKind exact = value instanceof EnumSet ? ENUM_SET : BY_CLASS.get(type);
    if (exact != null) {
      return exact;
    }
    String name = type.getName();
    boolean readOnly =
        (name.startsWith("java.util.")
                && name.matches(".*(Unmodifiable|Immutable|Empty|Singleton).*"))
            || (name.startsWith("com.google.common.collect.") && name.contains("Immutable"))
            || name.startsWith("kotlin.collections.builders.");
    boolean view =
        name.startsWith("org.hibernate.collection.")
            || (name.startsWith("java.util.") && !Modifier.isPublic(type.getModifiers()));
    return (readOnly || view) && !(value instanceof Queue) ? equivalentKind(value, readOnly) : null;
  }

  /** Picks the standard kind of collection that can stand in for the given view or wrapper. */
  private static CollectionKind equivalentKind(Object value, boolean readOnly) {
    if (!(value instanceof Set || value instanceof Map)) {
      return readOnly ? READ_ONLY_LIST : ARRAY_LIST;
    }
    Set<?> keys = keys(value);
    if (value instanceof SortedMap || value instanceof SortedSet || comparator(value) != null) {
      if (value instanceof Map) {
        return readOnly ? READ_ONLY_SORTED_MAP : TREE_MAP;
      }
      return readOnly ? READ_ONLY_SORTED_SET : TREE_SET;
    }
    Set<?> plain = new HashSet<>(keys);
    for (Object key : plain) {
      if (key instanceof String text
          && Stream.of(text.toUpperCase(Locale.ROOT), text.toLowerCase(Locale.ROOT))
              .anyMatch(variant -> keys.contains(variant) && !plain.contains(variant))) {
        throw new UnsupportedValueException(
            value.getClass(), "wraps a case-insensitive collection");
      }
    }
    if (value instanceof Map) {
      return readOnly ? READ_ONLY_MAP : LINKED_HASH_MAP;
    }
    return readOnly ? READ_ONLY_SET : LINKED_HASH_SET;
  }

  private static Set<?> keys(Object value) {
    return value instanceof Map<?, ?> map ? map.keySet() : (Set<?>) value;
  }

  private static @Nullable Comparator<?> comparator(Object value) {
    if (value instanceof PriorityQueue<?> queue) {
      return queue.comparator();
    }
    if (value instanceof SortedMap<?, ?> map) {
      return map.comparator();
    }
    // An unmodifiable wrapper hides the comparator, but its spliterator still exposes it.
    Spliterator<?> keys = keys(value).spliterator();
    return keys.hasCharacteristics(Spliterator.SORTED) ? keys.getComparator() : null;
  }

  /** Returns {@link #createEmpty}'s argument: a comparator or its index, an enum or a locale. */
  @Nullable Object constructorArgument(Object value) {
    return switch (this) {
      case TREE_SET,
          TREE_MAP,
          SKIP_LIST_SET,
          SKIP_LIST_MAP,
          PRIORITY_QUEUE,
          READ_ONLY_SORTED_SET,
          READ_ONLY_SORTED_MAP -> {
        Object order = comparator(value);
        yield order != null && COMPARATORS.contains(order) ? COMPARATORS.indexOf(order) : order;
      }
      case ENUM_SET, ENUM_MAP -> {
        Set<?> constants =
            value instanceof EnumSet set && set.isEmpty() ? EnumSet.complementOf(set) : keys(value);
        if (constants.isEmpty()) {
          throw new UnsupportedValueException(type, "is empty, so its key type is unknown");
        }
        yield constants.iterator().next();
      }
      case PROPERTIES -> {
        if (!keys(value).containsAll(((Properties) value).stringPropertyNames())) {
          throw new UnsupportedValueException(type, "has defaults");
        }
        yield null;
      }
      case CASE_INSENSITIVE_MAP -> ((LinkedCaseInsensitiveMap<?>) value).getLocale();
      default -> null;
    };
  }

  Object createEmpty(@Nullable Object parameter) {
    return switch (this) {
      case ARRAY_LIST,
          ARRAYS_AS_LIST,
          SMALL_LIST_OF,
          LIST_OF,
          EMPTY_LIST,
          SINGLETON_LIST,
          READ_ONLY_LIST ->
          new ArrayList<>();
      case LINKED_LIST -> new LinkedList<>();
      case VECTOR -> new Vector<>();
      case STACK -> new Stack<>();
      case COPY_ON_WRITE_LIST -> new CopyOnWriteArrayList<>();
      case ARRAY_DEQUE -> new ArrayDeque<>();
      case CONCURRENT_QUEUE -> new ConcurrentLinkedQueue<>();
      case PRIORITY_QUEUE -> new PriorityQueue<>(toComparator(parameter));
      case HASH_SET, LINKED_HASH_SET, SET_OF, READ_ONLY_SET -> new LinkedHashSet<>();
      case TREE_SET, READ_ONLY_SORTED_SET -> new TreeSet<>(toComparator(parameter));
      case SKIP_LIST_SET -> new ConcurrentSkipListSet<>(toComparator(parameter));
      case COPY_ON_WRITE_SET -> new CopyOnWriteArraySet<>();
      case ENUM_SET -> EnumSet.noneOf(((Enum) requireNonNull(parameter)).getDeclaringClass());
      case HASH_MAP, LINKED_HASH_MAP, MAP_OF, READ_ONLY_MAP -> new LinkedHashMap<>();
      case TREE_MAP, READ_ONLY_SORTED_MAP -> new TreeMap<>(toComparator(parameter));
      case SKIP_LIST_MAP -> new ConcurrentSkipListMap<>(toComparator(parameter));
      case CONCURRENT_MAP -> new ConcurrentHashMap<>();
      case HASHTABLE -> new Hashtable<>();
      case PROPERTIES -> new Properties();
      case ENUM_MAP -> new EnumMap(((Enum) requireNonNull(parameter)).getDeclaringClass());
      case CASE_INSENSITIVE_MAP -> new LinkedCaseInsensitiveMap<>((Locale) parameter);
    };
  }

  private static @Nullable Comparator<?> toComparator(@Nullable Object parameter) {
    return parameter instanceof Integer index ? COMPARATORS.get(index) : (Comparator<?>) parameter;
  }

  Object wrapIfReadOnly(Object backing) {
    return switch (this) {
      case SMALL_LIST_OF, LIST_OF, SINGLETON_LIST, READ_ONLY_LIST ->
          Collections.unmodifiableList((List) backing);
      case SET_OF, READ_ONLY_SET -> Collections.unmodifiableSet((Set) backing);
      case MAP_OF, READ_ONLY_MAP -> Collections.unmodifiableMap((Map) backing);
      case READ_ONLY_SORTED_SET -> Collections.unmodifiableNavigableSet((NavigableSet) backing);
      case READ_ONLY_SORTED_MAP -> Collections.unmodifiableNavigableMap((NavigableMap) backing);
      default -> backing;
    };
  }

  /** Converts a rebuilt collection to its original class, unless that changes its order. */
  Object restoreOriginalClass(Object view) {
    return switch (this) {
      case ARRAYS_AS_LIST -> Arrays.asList(((List) view).toArray());
      case SMALL_LIST_OF -> List.copyOf((List) view);
      case LIST_OF -> ((List) view).stream().toList();
      case EMPTY_LIST -> Collections.emptyList();
      case SINGLETON_LIST -> Collections.singletonList(((List) view).get(0));
      case HASH_SET -> candidateIfSameOrder(addItems(new HashSet<>(), items(view)), view);
      case HASH_MAP -> candidateIfSameOrder(addItems(new HashMap<>(), items(view)), view);
      case SET_OF -> candidateIfSameOrder(Set.of(((Set) view).toArray()), view);
      case MAP_OF -> candidateIfSameOrder(Map.copyOf((Map) view), view);
      default -> view;
    };
  }

  private static Object candidateIfSameOrder(Object candidate, Object ordered) {
    return Arrays.equals(keys(candidate).toArray(), keys(ordered).toArray()) ? candidate : ordered;
  }

  /** Returns the elements of a collection, or the keys and values of a map in alternation. */
  static List<@Nullable Object> items(Object container) {
    if (container instanceof Map<?, ?> map) {
      List<@Nullable Object> items = new ArrayList<>();
      map.forEach((key, value) -> {
        items.add(key);
        items.add(value);
      });
      return items;
    }
    return new ArrayList<>((Collection<?>) container);
  }

  static Object addItems(Object container, List<@Nullable Object> items) {
    if (container instanceof Map map) {
      for (int i = 0; i < items.size(); i += 2) {
        map.put(items.get(i), items.get(i + 1));
      }
    } else {
      ((Collection) container).addAll(items);
    }
    return container;
  }
}
