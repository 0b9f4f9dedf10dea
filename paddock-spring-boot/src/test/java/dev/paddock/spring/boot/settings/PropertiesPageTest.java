/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.settings;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.internal.settings.CacheProperties;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.boot.json.JsonParserFactory;

/** Checks that the property reference and the IDE metadata match the properties classes. */
public final class PropertiesPageTest {
  private static final String DEFAULTS = "paddock.defaults.";

  /** The parts of a description, which the page shows in separate columns. */
  private static final Pattern DESCRIPTION =
      Pattern.compile(
          "(?<meaning>.+?)(?:: |, (?=true by))(?:(?<values>.+), )?"
              + "(?<standard>.+) by default(?<exception> \\(.+\\)|)\\.(?<note>.*)");

  private record Row(String meaning, String values, String standard, String kinds) {}

  @Test
  void propertyReference_listsEveryPropertyWithItsDescription() throws IOException {
    Map<String, Row> rows = rows(root());
    assertThat(rows).hasSameSizeAs(metadata()).hasSizeGreaterThan(40);
    for (Map<String, Object> property : metadata()) {
      String name = String.valueOf(property.get("name"));
      String description = String.valueOf(property.get("description"));
      Row row = requireNonNull(rows.get(name), name);
      Matcher parts = DESCRIPTION.matcher(description);
      if (!parts.matches()) {
        assertThat(row.meaning()).as(name).isEqualTo(description);
        continue;
      }
      String standard = parts.group("standard") + parts.group("exception");
      assertThat(row.standard()).as(name).isEqualTo(standard);
      assertThat(row.meaning()).as(name).startsWith(parts.group("meaning"));
      assertThat(row.meaning()).as(name).endsWith("." + parts.group("note"));
      if (parts.group("values") != null) {
        assertThat(row.values()).as(name).isEqualTo(parts.group("values"));
      }
    }
  }

  @Test
  void documentedCacheKinds_ofEachProperty_matchThoseThatReadIt() throws IOException {
    for (Map.Entry<String, Row> row : rows(root()).entrySet()) {
      if (row.getKey().startsWith(DEFAULTS)) {
        String name = row.getKey().substring(DEFAULTS.length());
        assertThat(row.getValue().kinds()).as(name).isEqualTo(kindsThatRead(name));
      }
    }
  }

  private static String kindsThatRead(String name) {
    List<String> kinds =
        Stream.of(Kind.values())
            .filter(kind -> CacheProperties.isReadBy(name, kind))
            .map(kind -> kind.name().toLowerCase(Locale.ROOT).replace('_', '-'))
            .toList();
    return kinds.size() == Kind.values().length ? "all" : String.join(", ", kinds);
  }

  /** Returns the properties on the page of a checkout. */
  public static Set<String> listed(Path root) throws IOException {
    return rows(root).keySet();
  }

  /** Returns the existing properties. */
  public static List<String> declared() throws IOException {
    return metadata().stream().map(property -> String.valueOf(property.get("name"))).toList();
  }

  /** Returns the rows of the page's tables, by the full name of their property. */
  private static Map<String, Row> rows(Path root) throws IOException {
    Map<String, Row> rows = new HashMap<>();
    for (String line : Files.readAllLines(root.resolve("docs/reference/properties.md"), UTF_8)) {
      if (line.startsWith("| `")) {
        String[] cells = line.replace("`", "").split(" ?\\| ?", -1);
        String name = cells[1].startsWith("paddock.") ? cells[1] : DEFAULTS + cells[1];
        assertThat(rows).doesNotContainKey(name);
        rows.put(name, new Row(cells[2], cells[3], cells[4], cells[5]));
      }
    }
    return rows;
  }

  @Test
  void description_ofEachProperty_statesItsDefault() throws IOException {
    for (Map<String, Object> property : metadata()) {
      String name = String.valueOf(property.get("name"));
      if (!name.equals("paddock.caches")) {
        assertThat(String.valueOf(property.get("description"))).as(name).contains("by default");
      }
    }
  }

  @SuppressWarnings("unchecked") // The parsed JSON is nested maps and lists.
  private static List<Map<String, Object>> metadata() throws IOException {
    for (URL url :
        Collections.list(
            PropertiesPageTest.class
                .getClassLoader()
                .getResources("META-INF/spring-configuration-metadata.json"))) {
      try (InputStream in = url.openStream()) {
        String text = new String(in.readAllBytes(), UTF_8);
        if (text.contains("\"paddock.enabled\"")) {
          List<Map<String, Object>> all =
              (List<Map<String, Object>>)
                  requireNonNull(
                      JsonParserFactory.getJsonParser().parseMap(text).get("properties"));
          // Skip the properties that every actuator endpoint has, which Spring Boot documents.
          return all.stream()
              .filter(property -> !String.valueOf(property.get("name")).startsWith("management."))
              .toList();
        }
      }
    }
    throw new IllegalStateException("there is no metadata of ours");
  }

  static Path root() {
    Path folder = Path.of("").toAbsolutePath();
    while (!Files.isDirectory(folder.resolve(".mvn"))) {
      folder = requireNonNull(folder.getParent(), "not inside the repository");
    }
    return folder;
  }
}
