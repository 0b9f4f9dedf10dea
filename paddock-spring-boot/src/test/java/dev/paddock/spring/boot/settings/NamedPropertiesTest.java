/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.settings;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.OptionWording;
import dev.paddock.spring.boot.internal.settings.LoadLimitSettings;
import dev.paddock.spring.boot.internal.settings.NamedCacheSettings;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.PropertyWording;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.json.JsonParserFactory;

/** Every property that a message names is in Paddock's or Spring Boot's metadata. */
final class NamedPropertiesTest {
  private static final String LITERAL = "\"((?:\\\\.|[^\"\\\\\\n])*)\"";
  private static final String PROPERTY =
      "(?<![\\w./-])((?:paddock|spring|management)(?:\\.(?:[a-z][a-z0-9-]*|<name>)(?![A-Za-z]))+)";

  /**
   * Names that only look like properties: meters, spans, tags, and the misplaced prefix of which a
   * message warns.
   */
  private static final Set<String> OTHER_NAMES =
      Set.of("paddock.load", "paddock.spring.loader", "paddock.waiter", "spring.paddock");

  private static final Set<String> known = new HashSet<>();

  @BeforeAll
  static void readMetadata() throws IOException {
    for (URL url :
        Collections.list(
            NamedPropertiesTest.class
                .getClassLoader()
                .getResources("META-INF/spring-configuration-metadata.json"))) {
      try (InputStream in = url.openStream()) {
        Map<String, Object> metadata =
            JsonParserFactory.getJsonParser().parseMap(new String(in.readAllBytes(), UTF_8));
        for (Object each : (List<?>) requireNonNull(metadata.get("properties"))) {
          if (each instanceof Map<?, ?> property && !property.containsKey("deprecation")) {
            known.add(String.valueOf(property.get("name")));
          }
        }
      }
    }
    // Spring Boot derives this property from the name of the health indicator.
    known.add("management.health.paddock.enabled");
    // The metadata has only the map, whose keys are the prefixes of meters.
    known.add("management.metrics.distribution.percentiles-histogram.paddock");
    // Spring Boot's module for JPA has this property, and is not on this class path.
    known.add("spring.jpa.open-in-view");
    addEntry("paddock.caches", NamedCacheSettings.class);
    addEntry("paddock.load-limits", LoadLimitSettings.class);
  }

  /** Adds the properties of a map's entries, which the metadata does not describe. */
  private static void addEntry(String map, Class<?> type) {
    Stream.of(BeanUtils.getPropertyDescriptors(type))
        .map(property -> DataObjectPropertyName.toDashedForm(property.getName()))
        .forEach(name -> known.add(map + ".<name>." + name));
  }

  /** A message may also name a group of properties. */
  private static boolean exists(String name) {
    return known.stream().anyMatch(each -> each.equals(name) || each.startsWith(name + "."));
  }

  @Test
  void propertyNamesInSpringModuleMessages_allExist() throws IOException {
    String code = code("paddock-spring-boot");
    List<String> named = find(PROPERTY, String.join("\n", find(LITERAL, code)));
    find("CacheOptions\\.(?:propertyName|sourcePropertyName)\\([^\";]*\"([a-z][a-z-]*)", code)
        .forEach(name -> named.add("paddock.caches.<name>." + name));
    find("CacheOptions\\.applyIfSet\\(\\s*\"([a-z.-]+)", code)
        .forEach(name -> named.add("paddock." + name));

    assertThat(named)
        .contains("spring.cache.type", "paddock.caches.<name>.coordinate", "paddock.leases.holder")
        .filteredOn(name -> !exists(name) && !OTHER_NAMES.contains(name))
        .isEmpty();
  }

  @Test
  void optionNamesInCoreMessages_mapToExistingSpringProperties() throws IOException {
    PaddockProperties properties = new PaddockProperties();
    properties.getDefaults().setLoadLimit("<name>");
    List<String> texts =
        find("\\.(?:reword|rewordOrOmit)\\(([^;]*?\")\\s*\\)", code("paddock-core")).stream()
            .flatMap(argument -> find(LITERAL, argument).stream())
            .toList();
    String all =
        String.join("\n", texts) + "\nconnectTimeout readFrom " + OptionWording.PERMITS_TERM;

    String forCache = new PropertyWording(() -> "posts", properties).reword(all);
    String reworded =
        new PropertyWording.OfEngine()
            .reword(forCache)
            .replace(".posts.", ".<name>.")
            .replace("[<name>]", ".<name>");

    assertThat(find("\\b([a-z]+[A-Z]\\w+)", reworded)).as("builder names").isEmpty();
    assertThat(find(PROPERTY, reworded))
        .contains(
            "paddock.caches.<name>.max-wait",
            "paddock.caches.<name>.max-value-size",
            "paddock.load-limits.<name>.permits",
            "paddock.command-timeout")
        .filteredOn(name -> !known.contains(name))
        .isEmpty();
  }

  @Test
  void adviceToRefreshOnTheCaller_whichIsSpringsDefault_isOmitted() {
    OptionWording wording = new PropertyWording(() -> "posts", new PaddockProperties());

    assertThat(wording.rewordOrOmit("Set refreshOnCaller(true).")).isEmpty();
  }

  @Test
  void propertyNameInAMessage_forAnUnusualCacheName_isEscaped() {
    PaddockProperties properties = new PaddockProperties();

    assertThat(new PropertyWording(() -> "user:$roles", properties).reword("raise maxWait"))
        .isEqualTo("raise paddock.caches[user\\:$roles].max-wait");
    assertThat(new PropertyWording(() -> "", properties).reword("raise maxWait"))
        .isEqualTo("raise paddock.defaults.max-wait");
  }

  private static List<String> find(String pattern, String text) {
    List<String> found = new ArrayList<>();
    Pattern.compile(pattern).matcher(text).results().forEach(each -> found.add(each.group(1)));
    return found;
  }

  /** Returns a module's main code without comment lines, and with adjacent literals joined. */
  private static String code(String module) throws IOException {
    Path root = Path.of("").toAbsolutePath();
    while (!Files.isDirectory(root.resolve(".mvn"))) {
      root = requireNonNull(root.getParent(), "not inside the repository");
    }
    StringBuilder code = new StringBuilder();
    try (Stream<Path> files = Files.walk(root.resolve(module + "/src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        code.append(Files.readString(file));
      }
    }
    return code.toString()
        .replaceAll("(?m)^\\s*(/?\\*|//).*", "")
        .replaceAll("\"\\s*\\+\\s*\"", "");
  }
}
