/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.upgrade;

import static dev.paddock.upgrade.Text.between;
import static dev.paddock.upgrade.Text.find;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.micrometer.MetricsPageTest;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.spring.boot.PaddockEndpointAutoConfiguration;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.spring.boot.settings.PropertiesPageTest;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.lang.model.element.TypeElement;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;

/**
 * Checks that each name in the last release's manual still exists, or has an upgrade step in the
 * changelog. {@code .ci/compatibility} runs it.
 */
final class ReleasedNamesTest {
  private static final Path CHECKOUT = Path.of(System.getProperty("checkout"));
  private static final Path RELEASE = Path.of(System.getProperty("release"));
  private static final String HEADING =
      "### From " + System.getProperty("released.commit").substring(0, 9);

  /** Only Paddock implements these interfaces, so they may gain abstract methods. */
  private static final Set<String> NOT_FOR_IMPLEMENTING =
      Set.of("BulkContext", "Cache", "Lease", "LoadContext");

  private static Sources released;
  private static Sources today;

  /** The code blocks and code spans of the last release's user docs, one per element. */
  private static final List<String> quoted = new ArrayList<>();

  private static Set<String> words;
  private static List<TypeElement> documentedTypes;

  /** The names in the changelog's upgrade steps. */
  private static List<String> announced;

  @BeforeAll
  static void read() throws IOException {
    released = new Sources(RELEASE);
    today = new Sources(CHECKOUT);
    try (Stream<Path> files = Files.walk(RELEASE)) {
      for (Path page : files.filter(ReleasedNamesTest::isUserDoc).toList()) {
        quoted.addAll(find("(?:```|`)([^`]+)`+", Files.readString(page)));
      }
    }
    words = new HashSet<>(find("([\\w-]+)", String.join(" ", quoted)));
    documentedTypes = findDocumentedTypes();
    String upgrading =
        between(Files.readString(CHECKOUT.resolve("CHANGELOG.md")), "\n## Upgrading\n", "\n## ");
    announced = find("`@?([^`(]*)[^`]*`", between(upgrading, HEADING + "\n", "\n### "));
  }

  private static boolean isUserDoc(Path file) {
    return RELEASE
        .relativize(file)
        .toString()
        .matches("README\\.md|docs/(?!internals|decisions).*\\.md");
  }

  private static void assertKept(Collection<Fact> documented, Collection<Fact> existing) {
    assertThat(documented).as("documented names").isNotEmpty();
    assertAnnounced(documented.stream().filter(fact -> !existing.contains(fact)));
  }

  private static void assertAnnounced(Stream<Fact> breaks) {
    String missing =
        breaks
            .filter(fact -> !announced.contains(fact.name()))
            .map(fact -> "\n`" + fact.name() + "`: " + fact.detail())
            .collect(joining());
    assertThat(missing)
        .withFailMessage("CHANGELOG.md has no step under \"%s\" for:%s", HEADING, missing)
        .isEmpty();
  }

  private static List<Fact> facts(String detail, Collection<?> names) {
    return names.stream().map(name -> new Fact(name.toString(), detail)).toList();
  }

  /** Returns the types that the manual names, and those in their signatures outside the SPI. */
  private static List<TypeElement> findDocumentedTypes() {
    Map<String, TypeElement> others = released.publicTypes();
    List<TypeElement> types = new ArrayList<>(others.values());
    types.removeIf(type -> !words.contains(type.getSimpleName().toString()));
    others.values().removeAll(types);
    for (int i = 0; i < types.size(); i++) {
      for (String used :
          find("(dev\\.paddock\\.(?!spi)[a-z0-9.]*[A-Z]\\w*)", signatures(types.get(i)))) {
        if (others.containsKey(used)) {
          types.add(others.remove(used));
        }
      }
    }
    return types;
  }

  private static String signatures(TypeElement type) {
    return released.api(type)
        + Sources.nestedTypes(type).stream().map(ReleasedNamesTest::signatures).collect(joining());
  }

  /** This covers the Java options, the events and the methods that the prose names. */
  @Test
  void documentedTypes_keepTheirMembers_andDemandNoMoreOfAnImplementation() {
    assertThat(documentedTypes).hasSizeGreaterThan(70);
    assertAnnounced(documentedTypes.stream().flatMap(ReleasedNamesTest::breaks));
  }

  private static Stream<Fact> breaks(TypeElement before) {
    String name = released.nameOf(before);
    TypeElement now = today.find(before.toString());
    if (now == null) {
      return Stream.of(new Fact(name, "type"));
    }
    List<Fact> breaks = new ArrayList<>(without(released.api(before), today.api(now)));
    if (!NOT_FOR_IMPLEMENTING.contains(name)) {
      breaks.addAll(without(today.obligations(now), released.obligations(before)));
    }
    return Stream.concat(
        breaks.stream(), Sources.nestedTypes(before).stream().flatMap(ReleasedNamesTest::breaks));
  }

  private static List<Fact> without(List<Fact> facts, List<Fact> others) {
    return facts.stream().filter(fact -> !others.contains(fact)).toList();
  }

  @Test
  void documentedArtifacts_areStillPublished() throws IOException {
    List<Fact> documented = new ArrayList<>(artifacts(RELEASE));
    documented.removeIf(artifact -> !words.contains(artifact.name()));
    assertKept(documented, artifacts(CHECKOUT));
  }

  private static List<Fact> artifacts(Path root) throws IOException {
    return facts(
        "artifact",
        find("<artifactId>(paddock-.*)<", Files.readString(root.resolve("paddock-bom/pom.xml"))));
  }

  @Test
  void documentedProperties_stillExist() throws IOException {
    assertKept(
        facts("property", PropertiesPageTest.listed(RELEASE)),
        facts("property", PropertiesPageTest.declared()));
  }

  @Test
  void documentedMeters_keepTheirTypesAndTags() throws IOException {
    assertKept(meters(MetricsPageTest.listed(RELEASE)), meters(MetricsPageTest.registered()));
  }

  private static List<Fact> meters(Map<String, Map<String, Set<String>>> meters) {
    List<Fact> facts = new ArrayList<>();
    meters.forEach((meter, tags) ->
        tags.forEach((tag, values) -> {
          facts.add(new Fact(meter, tag));
          values.forEach(value -> facts.add(new Fact(meter, tag + "=" + value)));
        }));
    return facts;
  }

  /** A flag that the manual shows anywhere counts for each command that it shows. */
  @Test
  void documentedCommands_keepTheirDocumentedFlags() throws IOException {
    Map<String, List<String>> existing = today.commands();
    List<Fact> breaks = new ArrayList<>();
    Map<String, List<String>> documented = released.commands();
    documented.keySet().removeIf(command -> !words.containsAll(List.of(command.split(" "))));
    documented.forEach((command, flags) -> {
      if (existing.containsKey(command)) {
        flags.stream()
            .filter(flag -> words.contains(flag) && !existing.get(command).contains(flag))
            .forEach(flag -> breaks.add(new Fact(flag, "flag of " + command)));
      } else {
        breaks.add(new Fact(command, "command"));
      }
    });
    assertThat(documented.get("doctor")).contains("--redis");
    assertAnnounced(breaks.stream());
  }

  @EnableCaching
  static class Caching {}

  @Test
  void documentedFigures_areStillInTheReport() throws IOException {
    String table =
        between(
            Files.readString(RELEASE.resolve("docs/operations/monitoring.md")),
            "| Figure |",
            "\n\n");
    List<String> figures = find("`(\\w+)`", String.join(" ", find("(?m)^\\|([^|]+)", table)));
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      new ApplicationContextRunner()
          .withUserConfiguration(Caching.class)
          .withConfiguration(
              AutoConfigurations.of(
                  DataRedisAutoConfiguration.class,
                  CacheAutoConfiguration.class,
                  PaddockAutoConfiguration.class,
                  PaddockEndpointAutoConfiguration.class))
          .withPropertyValues(
              "spring.cache.type=redis",
              "spring.data.redis.url=" + redis.uri(),
              "management.endpoints.web.exposure.include=paddock")
          .run(context -> {
            Cache posts = context.getBean(CacheManager.class).getCache("posts");
            posts.get("1", () -> "loaded");
            // Only a put after a miss adds unprotectedLoads.
            posts.get("2");
            posts.put("2", "put");
            var report =
                (Map<?, ?>) context.getBean(PaddockEndpoint.class).one("posts").get("report");
            assertKept(facts("figure", figures), facts("figure", report.keySet()));
          });
    }
  }

  /** Many of these names appear only during an incident, so look for them in the sources. */
  @Test
  void documentedActuatorFields_spansAndVariables_areStillInTheCode() throws IOException {
    Set<String> documented = released.literals("/actuator/|Summary|CallTrace|AddressOptions");
    documented.retainAll(quoted);
    assertKept(
        facts("literal", documented),
        facts("literal", today.literals("paddock-spring-boot/|paddock-cli/")));
  }

  @Test
  void patchesOfTheExamples_areNamedAfterAnUpgradeStep_orAnUndocumentedType() throws IOException {
    Set<String> undocumented = released.typeNames();
    documentedTypes.forEach(type -> undocumented.remove(type.getSimpleName().toString()));
    try (Stream<Path> files = Files.list(CHECKOUT.resolve("tests/upgrade"))) {
      assertAnnounced(
          files
              .flatMap(file -> find("(.*)\\.patch$", file.getFileName().toString()).stream())
              .filter(name -> !undocumented.contains(name))
              .map(name -> new Fact(name, "patches the examples")));
    }
  }
}
