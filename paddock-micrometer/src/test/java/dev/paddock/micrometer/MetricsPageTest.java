/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.KeyLoader;
import dev.paddock.Loader;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the metrics page lists exactly the existing meters, tags and tag values. */
public final class MetricsPageTest {
  private static final Pattern ROW =
      Pattern.compile("^\\| `([a-z.]+)` \\| (counter|timer|gauge|summary) \\|([^|]*)\\|(.+)\\|$");
  private static final Pattern COMMA = Pattern.compile(", ?");
  private static final Pattern TAG = Pattern.compile("`([a-z.]+)`(?:: ([a-z_, ]+))?");

  private static Path root() {
    Path folder = Path.of("").toAbsolutePath();
    while (folder != null && !Files.isDirectory(folder.resolve(".mvn"))) {
      folder = folder.getParent();
    }
    if (folder == null) {
      throw new IllegalStateException("not inside the repository: no folder .mvn above");
    }
    return folder;
  }

  private static String type(Meter meter) {
    String type = meter.getId().getType().name();
    return type.equals("DISTRIBUTION_SUMMARY") ? "summary" : MeterFactory.lowerCase(type);
  }

  @Test
  void docPage_listsExactlyTheRegisteredMetersWithTheirTypesAndTags() throws IOException {
    assertThat(listed(root())).isEqualTo(registered());
  }

  /** Returns the type, tags and tag values of each meter on the page of a checkout. */
  public static Map<String, Map<String, Set<String>>> listed(Path root) throws IOException {
    Map<String, Map<String, Set<String>>> listed = new TreeMap<>();
    for (String line : Files.readAllLines(root.resolve("docs/reference/metrics-and-events.md"))) {
      Matcher row = ROW.matcher(line);
      if (row.matches()) {
        Map<String, Set<String>> tags = new TreeMap<>();
        tags.put("type", new TreeSet<>(Set.of(row.group(2))));
        Matcher tag = TAG.matcher(row.group(3));
        while (tag.find()) {
          tags.put(
              tag.group(1),
              tag.group(2) == null
                  ? new TreeSet<>()
                  : new TreeSet<>(COMMA.splitAsStream(tag.group(2).strip()).toList()));
        }
        assertThat(listed.put(row.group(1), tags)).as(row.group(1) + " twice").isNull();
        assertThat(row.group(4).strip()).as(row.group(1)).isNotEmpty();
      }
    }
    return listed;
  }

  /** Returns the existing meters, in the form that {@link #listed} returns. */
  public static Map<String, Map<String, Set<String>>> registered() {
    Set<String> open = Set.of("cache", "name", "cache.manager", "limit", "outbox", "lease", "task");
    Map<String, Map<String, Set<String>>> all = new TreeMap<>();
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    try {
      EverySample.monitorAndSendTo(PaddockMetrics.newBuilder(registry).histograms(false).build());
      for (Meter meter : registry.getMeters()) {
        Map<String, Set<String>> tags =
            all.computeIfAbsent(meter.getId().getName(), name -> new TreeMap<>());
        tags.computeIfAbsent("type", key -> new TreeSet<>()).add(type(meter));
        for (Tag tag : meter.getId().getTags()) {
          Set<String> values = tags.computeIfAbsent(tag.getKey(), key -> new TreeSet<>());
          if (!open.contains(tag.getKey())) {
            values.add(tag.getValue());
          }
        }
      }
    } finally {
      registry.close();
    }
    return all;
  }

  /** The manual's example of observations, which is compiled but not run. */
  static void observing(
      ObservationRegistry registry, Cache<Long, String> posts, KeyLoader<Long, String> find) {
    PaddockObservations observations = PaddockObservations.of(registry);
    String post = posts.get(42L, observations.observed("posts", Loader.of(find)));
    assertThat(post).isNotNull();
  }
}
