/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jackson2;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * A class with one property of each common type, which is compiled while the test runs. The codecs
 * read annotations by reflection, so Jackson's mix-ins could not stand in for real classes.
 */
public record GeneratedClass(
    String name,
    Creation creation,
    Placement placement,
    Include include,
    List<Property> properties) {

  enum Creation {
    RECORD,
    CONSTRUCTOR,
    SETTER,
    BUILDER
  }

  /** Where the class has its {@link JsonInclude}. */
  enum Placement {
    CLASS,
    INTERFACE,
    PROPERTIES
  }

  @JsonInclude(Include.NON_NULL)
  public record Part(Long id, String name) {}

  /** A type's name in source code, and the values that are drawn for it. */
  record Type(String name, List<Object> values) {
    Type(String name, Object... values) {
      this(name, Arrays.asList(values));
    }
  }

  /** A property. Its own {@code include} is null if it has no annotation. */
  record Property(String name, Type type, Include include, boolean annotatedOnGetter) {}

  private static final List<Type> TYPES =
      List.of(
          new Type("int", 0, -1, Integer.MAX_VALUE),
          new Type("long", 0L, Long.MIN_VALUE),
          new Type("boolean", false, true),
          new Type("double", 0.0, 1.5),
          new Type("Integer", null, 0, 7),
          new Type("Long", null, 0L, Long.MAX_VALUE),
          new Type("Boolean", null, false, true),
          new Type("Double", null, 0.0, -2.5),
          new Type("Short", null, (short) 0, (short) 7),
          new Type("Character", null, '\0', 'x'),
          new Type("String", null, "", "0", "null"),
          new Type("java.time.DayOfWeek", null, DayOfWeek.MONDAY, DayOfWeek.SUNDAY),
          new Type("List<Long>", null, List.of(), Arrays.asList(0L, null, 7L)),
          new Type("Set<String>", null, Set.of(), Set.of("")),
          new Type("Map<String, Integer>", null, Map.of(), Collections.singletonMap("a", null)),
          new Type("Optional<Long>", null, Optional.empty(), Optional.of(0L), Optional.of(7L)),
          new Type("OptionalLong", null, OptionalLong.empty(), OptionalLong.of(0)),
          new Type("Part", null, new Part(null, null), new Part(0L, ""), new Part(7L, "a")));

  private static final List<Include> SETTINGS =
      List.of(
          Include.USE_DEFAULTS,
          Include.ALWAYS,
          Include.NON_NULL,
          Include.NON_ABSENT,
          Include.NON_EMPTY,
          Include.NON_DEFAULT);

  /** Returns a class for each creation, placement and setting. Some properties override it. */
  static List<GeneratedClass> drawAll(Random random) {
    List<GeneratedClass> all = new ArrayList<>();
    for (Creation creation : Creation.values()) {
      for (Placement placement : Placement.values()) {
        for (Include include : SETTINGS.subList(1, SETTINGS.size())) {
          List<Property> properties = new ArrayList<>();
          for (Type type : TYPES) {
            Include usual = placement == Placement.PROPERTIES ? include : null;
            Include own = random.nextInt(5) == 0 ? pick(SETTINGS, random) : usual;
            properties.add(new Property("p" + properties.size(), type, own, random.nextBoolean()));
          }
          Collections.shuffle(properties, random);
          String name = creation + "_" + placement + "_" + include;
          all.add(new GeneratedClass(name, creation, placement, include, properties));
        }
      }
    }
    return all;
  }

  static URLClassLoader compile(List<GeneratedClass> classes, Path folder) throws IOException {
    String imports =
        """
        import com.fasterxml.jackson.annotation.*;
        import dev.paddock.jackson2.GeneratedClass.Part;
        import java.util.*;
        """;
    Path source = folder.resolve("Classes.java");
    Files.writeString(source, imports + classes.stream().map(it -> it.source()).collect(joining()));
    String classPath =
        Stream.of(
                Part.class,
                JsonInclude.class,
                com.fasterxml.jackson.databind.annotation.JsonDeserialize.class,
                tools.jackson.databind.annotation.JsonDeserialize.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation().toString())
            .map(location -> Path.of(URI.create(location)).toString())
            .collect(joining(File.pathSeparator));
    String[] arguments = {"-proc:none", "-cp", classPath, source.toString()};
    if (ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments) != 0) {
      throw new AssertionError("the generated classes do not compile");
    }
    return new URLClassLoader(new URL[] {folder.toUri().toURL()}, Part.class.getClassLoader());
  }

  Object drawInstance(ClassLoader loader, Random random) throws ReflectiveOperationException {
    Constructor<?> constructor =
        Arrays.stream(loader.loadClass(name).getDeclaredConstructors())
            .filter(it -> it.getParameterCount() > 0)
            .findFirst()
            .orElseThrow();
    constructor.setAccessible(true);
    return constructor.newInstance(
        properties.stream().map(it -> pick(it.type.values, random)).toArray());
  }

  static Object readField(Property property, Object instance) throws ReflectiveOperationException {
    Field field = instance.getClass().getDeclaredField(property.name);
    field.setAccessible(true);
    return field.get(instance);
  }

  /** Returns the setting that decides whether the property is written. */
  Include includeOf(Property property) {
    if (property.include != null && property.include != Include.USE_DEFAULTS) {
      return property.include;
    }
    return placement == Placement.PROPERTIES ? Include.ALWAYS : include;
  }

  String source() {
    String head =
        "%s interface I%s {}\n%s "
            .formatted(
                annotation(placement == Placement.INTERFACE ? include : null),
                name,
                annotation(placement == Placement.CLASS ? include : null));
    String fields = each("$onField private $type $name;\n", "");
    String getters = each("$onGetter public $type get$Name() { return $name; }\n", "");
    String constructor = "$Class(%s) {" + each("this.$name = $name;", "") + "}\n";
    String plainConstructor = constructor.formatted(each("$type $name", ","));
    String body = "class $Class implements I$Class {\n" + fields + getters;
    String declaration =
        switch (creation) {
          case RECORD ->
              "record $Class(%s) implements I$Class {\n"
                  .formatted(each("$onField $onGetter $type $name", ",\n"));
          case CONSTRUCTOR ->
              body
                  + "@JsonCreator "
                  + constructor.formatted(each("@JsonProperty(\"$name\") $type $name", ","));
          case SETTER ->
              body
                  + plainConstructor
                  + "public $Class() {}\n"
                  + each("public void set$Name($type value) { $name = value; }\n", "");
          case BUILDER ->
              """
              @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = $Class.B.class)
              @tools.jackson.databind.annotation.JsonDeserialize(builder = $Class.B.class)
              %s %s
              static class B {
              %s public $Class build() { return new $Class(%s); }
              }
              """
                  .formatted(
                      body,
                      plainConstructor,
                      each(
                          "$type $name; public B with$Name($type v) { $name = v; return this; }\n",
                          ""),
                      each("$name", ","));
        };
    return head + declaration.replace("$Class", name) + "}\n";
  }

  /** Fills in the template for each property. */
  private String each(String template, String separator) {
    return properties.stream()
        .map(it ->
            template
                .replace("$onField", annotation(it.annotatedOnGetter ? null : it.include))
                .replace("$onGetter", annotation(it.annotatedOnGetter ? it.include : null))
                .replace("$type", it.type.name)
                .replace("$name", it.name)
                .replace("$Name", "P" + it.name.substring(1)))
        .collect(joining(separator));
  }

  private static String annotation(Include include) {
    return include == null ? "" : "@JsonInclude(JsonInclude.Include." + include + ")";
  }

  private static <T> T pick(List<T> choices, Random random) {
    return choices.get(random.nextInt(choices.size()));
  }
}
