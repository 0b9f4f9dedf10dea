/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.springframework.core.ResolvableType;

/** Draws values for Paddock's own manager. */
final class RandomValues {
  /** Text that no error message may quote. */
  static final String SECRET = "s3cret";

  private static final List<Property> PROPERTIES =
      List.of(
          new Property(type(Long.class), null, 0L, 7L),
          new Property(type(Integer.class), null, 0, 7),
          new Property(type(Boolean.class), null, false, true),
          new Property(type(Double.class), null, 0.0, 1.5),
          new Property(type(String.class), null, "", "\"nonNull\":null"),
          new Property(type(DayOfWeek.class), null, DayOfWeek.MONDAY),
          new Property(type(List.class, Long.class), null, list(), list(0L, null)),
          new Property(type(Optional.class, Long.class), null, Optional.empty(), Optional.of(0L)),
          new Property(type(Part.class), null, new Part(null), new Part(0L)));

  private final Random random;

  RandomValues(Random random) {
    this.random = random;
  }

  private record Property(ResolvableType type, List<Object> values) {
    Property(ResolvableType type, Object... values) {
      this(type, Arrays.asList(values));
    }
  }

  /** A method's return type and result. */
  record Result(Type type, Object value) {}

  @JsonInclude(Include.NON_NULL)
  record Part(Long id) {}

  record AsRecord<T>(
      T always,
      @JsonInclude(Include.NON_NULL) T nonNull,
      @JsonInclude(Include.NON_ABSENT) T nonAbsent,
      @JsonInclude(Include.NON_EMPTY) T nonEmpty,
      @JsonInclude(Include.NON_DEFAULT) T nonDefault,
      @JsonInclude(Include.NON_DEFAULT) int primitive) {}

  /** Jackson sets the fields, unless a subclass gives it another way. */
  static class AsBean<T> {
    public T always;

    @JsonInclude(Include.NON_NULL)
    public T nonNull;

    @JsonInclude(Include.NON_ABSENT)
    public T nonAbsent;

    @JsonInclude(Include.NON_EMPTY)
    public T nonEmpty;

    @JsonInclude(Include.NON_DEFAULT)
    public T nonDefault;

    @JsonInclude(Include.NON_DEFAULT)
    public int primitive = 1;
  }

  static final class WithConstructor<T> extends AsBean<T> {
    @JsonCreator
    WithConstructor(
        @JsonProperty("always") T always,
        @JsonProperty("nonNull") @JsonInclude(Include.NON_NULL) T nonNull,
        @JsonProperty("nonDefault") @JsonInclude(Include.NON_DEFAULT) T nonDefault) {
      this.always = always;
      this.nonNull = nonNull;
      this.nonDefault = nonDefault;
    }
  }

  @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = WithBuilder.Builder.class)
  @tools.jackson.databind.annotation.JsonDeserialize(builder = WithBuilder.Builder.class)
  static final class WithBuilder<T> extends AsBean<T> {
    static final class Builder<T> extends AsBean<T> {
      public WithBuilder<T> build() {
        WithBuilder<T> built = new WithBuilder<>();
        built.always = always;
        built.nonNull = nonNull;
        built.nonAbsent = nonAbsent;
        built.nonEmpty = nonEmpty;
        built.nonDefault = nonDefault;
        built.primitive = primitive;
        return built;
      }
    }
  }

  /** Returns a list of objects of one class, in which each object may omit other properties. */
  Result rows() {
    Property property = pick(PROPERTIES);
    // Prefer records, because only their JSON omits properties.
    Class<?> holder =
        random.nextBoolean()
            ? AsRecord.class
            : pick(List.of(AsBean.class, WithConstructor.class, WithBuilder.class));
    List<Object> rows = new ArrayList<>();
    for (int i = random.nextInt(2); i < 2; i++) {
      rows.add(row(holder, property));
    }
    ResolvableType row = ResolvableType.forClassWithGenerics(holder, property.type);
    return new Result(ResolvableType.forClassWithGenerics(List.class, row).getType(), rows);
  }

  private Object row(Class<?> holder, Property property) {
    int primitive = random.nextInt(8);
    if (holder == AsRecord.class) {
      return new AsRecord<>(
          value(property),
          value(property),
          value(property),
          value(property),
          value(property),
          primitive);
    }
    AsBean<Object> bean =
        holder == WithConstructor.class
            ? new WithConstructor<>(null, null, null)
            : holder == WithBuilder.class ? new WithBuilder<>() : new AsBean<>();
    bean.always = value(property);
    bean.nonNull = value(property);
    bean.nonAbsent = value(property);
    bean.nonEmpty = value(property);
    bean.nonDefault = value(property);
    bean.primitive = primitive;
    return bean;
  }

  /** Prefers the last value, which is never omitted, so that many rows are stored as plain JSON. */
  private Object value(Property property) {
    List<Object> values = property.values;
    Object value = random.nextInt(4) == 0 ? pick(values) : values.get(values.size() - 1);
    // An object that occurs twice would always be stored by field.
    if (value instanceof Part part) {
      return new Part(part.id);
    }
    return value instanceof List<?> list ? new ArrayList<>(list) : value;
  }

  record Pair(Object left, Object right) {}

  /** Returns nested records and collections, of which some occur twice. */
  Pair graph() {
    List<Object> earlier = new ArrayList<>();
    return new Pair(node(3, earlier), node(3, earlier));
  }

  private Object node(int depth, List<Object> earlier) {
    if (depth == 0 || random.nextInt(4) == 0) {
      return earlier.isEmpty() || random.nextInt(4) > 0 ? leaf() : pick(earlier);
    }
    Object first = node(depth - 1, earlier);
    Object second = node(depth - 1, earlier);
    Object node =
        switch (random.nextInt(8)) {
          case 0 -> new Pair(first, second);
          case 1 -> list(first, second);
          case 2 -> Arrays.asList(first, second);
          case 3 -> new LinkedHashSet<>(list(first, second));
          case 4 -> Collections.singletonMap(first, second);
          case 5 -> new LinkedHashMap<>(Collections.singletonMap(SECRET, first));
          case 6 -> Optional.ofNullable(first);
          default -> Map.entry(SECRET, Collections.singletonList(second));
        };
    earlier.add(node);
    return node;
  }

  private Object leaf() {
    return pick(
        list(
            null,
            "",
            "ref",
            SECRET,
            random.nextBoolean(),
            random.nextInt(),
            random.nextLong(),
            (char) random.nextInt(),
            Double.longBitsToDouble(random.nextLong()),
            BigDecimal.valueOf(random.nextLong(), random.nextInt(20)),
            Instant.ofEpochSecond(random.nextInt(), random.nextInt()),
            new UUID(random.nextLong(), random.nextLong()),
            DayOfWeek.FRIDAY,
            EnumSet.noneOf(DayOfWeek.class),
            new TreeSet<>(Set.of(SECRET, "a")),
            List.of()));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static List<Object> list(Object... items) {
    return new ArrayList<>(Arrays.asList(items));
  }

  private static ResolvableType type(Class<?> raw, Class<?>... arguments) {
    return arguments.length == 0
        ? ResolvableType.forClass(raw)
        : ResolvableType.forClassWithGenerics(raw, arguments);
  }
}
