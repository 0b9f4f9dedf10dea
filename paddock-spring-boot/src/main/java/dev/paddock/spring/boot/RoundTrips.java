/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.Codec;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the first values of each class back, to find out whether a hit returns what the method did.
 * A return type can't tell that: subclasses, and what is in properties of abstract types, show in
 * values only. Thread-safe.
 */
final class RoundTrips {
  private static final int CHECKS = 20;

  private final Map<Class<?>, AtomicInteger> checked = new ConcurrentHashMap<>();

  /** Says what is lost of a value, once for each class; else returns null. */
  @Nullable String newLoss(Codec<Object> codec, Object value, byte[] payload) {
    AtomicInteger count = checked.computeIfAbsent(value.getClass(), type -> new AtomicInteger());
    if (count.get() >= CHECKS) {
      return null;
    }
    count.incrementAndGet();
    String loss = loss(codec, value, payload);
    if (loss != null) {
      count.set(CHECKS);
    }
    return loss;
  }

  private static @Nullable String loss(Codec<Object> codec, Object value, byte[] payload) {
    try {
      Object back = codec.decode(payload);
      Set<String> lost = classes(value).collect(Collectors.toCollection(TreeSet::new));
      classes(back).forEach(lost::remove);
      if (!lost.isEmpty()) {
        return "has objects of " + String.join(", ", lost) + ", which hits return as another class";
      }
      // By length: sets and maps may come back in another order, and few classes have an equals.
      return codec.encode(back).length == payload.length
          ? null
          : "is not the same when it is read back, so hits lack parts of it";
    } catch (RuntimeException e) {
      // The message of an application's own codec may quote the value.
      return "can't be read back (" + e.getClass().getSimpleName() + "), so each call loads";
    }
  }

  /** The class of a value, or those of its elements: which kind of list it is does not matter. */
  private static Stream<String> classes(@Nullable Object value) {
    if (value instanceof Map<?, ?> map) {
      return classes(map.values());
    }
    if (value instanceof Object[] array) {
      return classes(Arrays.asList(array));
    }
    if (value instanceof Collection<?> elements) {
      return elements.stream().flatMap(RoundTrips::classes);
    }
    return value == null ? Stream.empty() : Stream.of(value.getClass().getName());
  }
}
