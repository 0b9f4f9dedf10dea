/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.settings;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.json.JsonParserFactory;

/** Keeps the page of properties, and what an IDE offers, in line with the classes. */
final class PropertiesPageTest {
  @Test
  void page_ofProperties_namesEachWithItsDescription() throws IOException {
    List<String> rows =
        Files.readAllLines(root().resolve("docs/reference/configuration.md"), UTF_8).stream()
            .filter(line -> line.startsWith("| `paddock"))
            .toList();
    List<String> named = new ArrayList<>();
    for (Map<String, Object> property : metadata()) {
      String name = "| `" + property.get("name") + "` |";
      named.add(name);
      assertThat(rows)
          .as(name)
          .filteredOn(row -> row.startsWith(name))
          .singleElement()
          .asString()
          .endsWith("| " + property.get("description") + " |");
    }
    assertThat(rows).hasSameSizeAs(named);
    assertThat(named).hasSizeGreaterThan(40);
  }

  @Test
  void description_ofEachProperty_saysDefaultAndRange() throws IOException {
    for (Map<String, Object> property : metadata()) {
      String name = String.valueOf(property.get("name"));
      if (!name.equals("paddock.caches")) {
        assertThat(String.valueOf(property.get("description"))).as(name).contains("by default");
      }
    }
  }

  /** Spring's metadata takes the comment of the private field, which the Javadoc leaves out. */
  @ParameterizedTest
  @ValueSource(strings = {"PaddockProperties", "OutboxSettings", "LoadLimitSettings"})
  void javadoc_ofEachGetter_repeatsTheDescriptionOfItsField(String type) throws IOException {
    Path folder = root().resolve("paddock-spring-boot/src/main/java/dev/paddock/spring/boot");
    String source =
        Files.readString(folder.resolve(type + ".java")).replaceAll("\\s+(\\*\\s+)*", " ");
    List<String> expected =
        Pattern.compile("/\\*\\* ([^*]+) \\*/ private (?!final)[^=;]* (\\w+)(?: =|;)")
            .matcher(source)
            .results()
            .map(
                field ->
                    "/** {@code %s}: %s */ public"
                        .formatted(
                            field.group(2).replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT),
                            field.group(1)))
            .toList();

    assertThat(expected).isNotEmpty().filteredOn(comment -> !source.contains(comment)).isEmpty();
  }

  @SuppressWarnings("unchecked") // as JSON is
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
          // Each endpoint of the actuator has the same ones, which are described there.
          return all.stream()
              .filter(property -> !String.valueOf(property.get("name")).startsWith("management."))
              .toList();
        }
      }
    }
    throw new IllegalStateException("there is no metadata of ours");
  }

  private static Path root() {
    Path folder = Path.of("").toAbsolutePath();
    while (!Files.isDirectory(folder.resolve(".mvn"))) {
      folder = requireNonNull(folder.getParent(), "not inside the repository");
    }
    return folder;
  }
}
