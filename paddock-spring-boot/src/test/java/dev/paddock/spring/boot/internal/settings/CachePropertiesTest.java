/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.Codec;
import dev.paddock.Codecs;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Kind;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Trait;
import dev.paddock.testkit.InMemoryPaddock;
import java.beans.PropertyDescriptor;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.core.Conventions;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/** Every cache property that Spring binds is annotated, and is read as its annotations say. */
final class CachePropertiesTest {
  private static final Map<Class<?>, List<?>> SAMPLES =
      Map.of(
          Boolean.class, List.of(true, false),
          Integer.class, List.of(7, 7000),
          Long.class, List.of(7L, 7000L),
          Double.class, List.of(0.25, 7.0),
          String.class, List.of("sample"),
          Duration.class,
              List.of(Duration.ofSeconds(7), Duration.ofMillis(7), Duration.ofMinutes(7)),
          DataSize.class, List.of(DataSize.ofKilobytes(7)),
          List.class, List.of(List.of()));

  private static InMemoryPaddock memory;

  /** The module's source code, without the files that only declare the properties. */
  private static String code;

  @BeforeAll
  static void setUp() throws IOException {
    memory = InMemoryPaddock.create();
    Path root = Path.of("").toAbsolutePath();
    while (!Files.isDirectory(root.resolve(".mvn"))) {
      root = requireNonNull(root.getParent(), "not inside the repository");
    }
    StringBuilder all = new StringBuilder();
    try (Stream<Path> files = Files.walk(root.resolve("paddock-spring-boot/src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!file.toString().endsWith("CacheSettings.java")) {
          all.append(Files.readString(file));
        }
      }
    }
    code = all.toString();
  }

  @AfterAll
  static void close() {
    memory.close();
  }

  static List<String> names() {
    return CacheProperties.all().stream().map(CacheProperty::name).toList();
  }

  @Test
  void everyPropertyThatBinds_namesItsKindsOfCache() {
    assertThat(names())
        .as("the getters with @AppliesTo; no cache reads a property that lacks it")
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(BeanUtils.getPropertyDescriptors(NamedCacheSettings.class))
                .filter(property -> property.getWriteMethod() != null)
                .map(PropertyDescriptor::getName)
                .map(DataObjectPropertyName::toDashedForm)
                .toList());
  }

  @Test
  void effectiveSettings_showTheEnginesValues_underThePropertyNames() {
    Cache<Object, String> cache =
        memory
            .paddock()
            .cache("shown", Codecs.string())
            .coolDown(Duration.ofSeconds(7))
            .maxValueBytes(700)
            .nearMaxEntries(70)
            .build();

    assertThat(CacheOptions.effectiveSettings(cache.configuration()))
        .containsEntry("cool-down", "PT7S")
        .containsEntry("max-value-size", 700)
        .containsEntry("near-max-entries", 70L)
        .containsEntry("always-fresh", false)
        .containsEntry("lease-time", "measured")
        .doesNotContainKeys("enabled", "protection");
  }

  @ParameterizedTest
  @MethodSource("names")
  void property_reachesTheEngineOfEachKindThatReadsIt_orIsReadByTheModule(String name)
      throws Exception {
    CacheProperty property = requireNonNull(CacheProperties.find(name));
    assertThat(property.readers()).as("the kinds of cache that read %s", name).isNotEmpty();
    boolean skipsAdoptedEngine =
        property.traits().contains(Trait.NEAR) || property.traits().contains(Trait.SWITCH);
    if (!property.setsOption() || skipsAdoptedEngine) {
      String getter = "get" + StringUtils.capitalize(Conventions.attributeNameToPropertyName(name));
      assertThat(code.contains("CacheSettings::" + getter) || code.contains("." + getter + "()"))
          .as(
              "no code calls %s: annotate it with @SetsOption, or read it with CacheOptions.get",
              getter)
          .isTrue();
    }
    if (!property.setsOption()) {
      return;
    }
    boolean forOthers =
        property.readers().stream().anyMatch(kind -> kind != Kind.OWN) && !skipsAdoptedEngine;

    assertThat(changesBuilder(name, Kind.OWN, false))
        .isEqualTo(property.readers().contains(Kind.OWN));
    assertThat(changesBuilder(name, Kind.OWN, true))
        .isEqualTo(property.readers().contains(Kind.OWN));
    assertThat(changesBuilder(name, Kind.ADOPTED, false)).isEqualTo(forOthers);
    assertThat(changesBuilder(name, Kind.ADOPTED, true))
        .isEqualTo(forOthers && !property.traits().contains(Trait.BY_NAME));
  }

  private static List<?> samples(String name) {
    Class<?> type =
        requireNonNull(
            new BeanWrapperImpl(new NamedCacheSettings())
                .getPropertyType(Conventions.attributeNameToPropertyName(name)));
    return type.isEnum()
        ? List.of((Object[]) type.getEnumConstants())
        : requireNonNull(SAMPLES.get(type), "add a sample of " + type + " to this test");
  }

  private static void set(CacheSettings settings, String name, Object value) {
    new BeanWrapperImpl(settings)
        .setPropertyValue(Conventions.attributeNameToPropertyName(name), value);
  }

  @SuppressWarnings("unchecked") // The cache is never built, so its codec does not matter.
  private static boolean changesBuilder(String name, Kind kind, boolean asDefault)
      throws Exception {
    boolean accepted = false;
    for (Object value : samples(name)) {
      PaddockProperties properties = new PaddockProperties();
      NamedCacheSettings named = new NamedCacheSettings();
      properties.getCaches().put("posts", named);
      set(asDefault ? properties.getDefaults() : named, name, value);
      CacheBuilder<Object, Object> builder =
          memory.paddock().cache("posts", (Codec<Object>) (Codec<?>) Codecs.string());
      List<Object> before = fieldsOf(builder);

      try {
        if (kind == Kind.OWN) {
          CacheOptions.applyToBuilder("posts", properties, builder);
        } else {
          CacheOptions.applyToAdoptedBuilder("posts", properties, builder, Set.of());
        }
      } catch (InvalidPropertyException outOfRange) {
        continue;
      }
      accepted = true;

      if (!fieldsOf(builder).equals(before)) {
        return true;
      }
    }
    assertThat(accepted).as("%s accepts one of the samples %s", name, samples(name)).isTrue();
    return false;
  }

  /** Reads the builder instead of building the cache, because some options need others. */
  private static List<Object> fieldsOf(CacheBuilder<?, ?> builder) throws IllegalAccessException {
    List<Object> values = new ArrayList<>();
    for (Field field : CacheBuilder.class.getDeclaredFields()) {
      field.setAccessible(true);
      values.add(field.get(builder));
    }
    return values;
  }
}
