/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.BulkContext;
import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.CacheConfiguration;
import dev.paddock.CallOptions;
import dev.paddock.Codecs;
import dev.paddock.LoadContext;
import dev.paddock.Paddock;
import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.run.Simulator;
import dev.paddock.testkit.InMemoryPaddock;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every public option and operation of a cache is simulated, or excluded here with a reason. */
@Tag("ci")
final class OptionCoverageTest {
  private static final int RUNS = 60;
  private static final List<Class<?>> API =
      List.of(
          Paddock.Builder.class,
          CacheBuilder.class,
          CallOptions.class,
          Cache.class,
          LoadContext.class,
          BulkContext.class);

  /**
   * Maps each reason for an exclusion to the methods that it excludes from the simulation.
   * Excluding a method of the builder also excludes the setting of the same name.
   */
  private static final Map<String, String> EXCLUDED =
      Map.of(
          "blocks the simulation's only thread; its asynchronous form is drawn",
          "Cache.get Cache.getAll Cache.tryGetAll Cache.getIfPresent Cache.lookup Cache.put"
              + " Cache.invalidate Cache.invalidateAll Cache.invalidateTag Cache.clear Cache.expire",
          "only reports state",
          "Cache.name Cache.configuration Cache.options Cache.isEnabled CallOptions.isBypassed"
              + " CallOptions.isMissExpected CallOptions.isStaleAllowed LoadContext.key"
              + " LoadContext.isLeased LoadContext.isLeaseLost LoadContext.onLeaseLost"
              + " Cache.queuedInvalidations",
          "is part of every run's setup or loader",
          "Builder.store Builder.environment Builder.listener Builder.build CacheBuilder.build"
              + " LoadContext.staleValue BulkContext.of",
          "configures a blocking connect; simulated stores open asynchronously",
          "Builder.connectTimeout Builder.startWithoutStore",
          "registers a hook in the real JVM",
          "Builder.closeOnShutdown");

  private static final List<String> EXCLUDED_METHODS =
      List.of(String.join(" ", EXCLUDED.values()).split(" "));

  private static final Set<String> used = new TreeSet<>();
  private static final List<CacheConfiguration<?, ?>> configurations = new ArrayList<>();

  @BeforeAll
  static void simulate() {
    for (int seed = 1; seed <= RUNS; seed++) {
      CacheWorld world = (CacheWorld) Simulator.run(WorldType.MIXED, seed, null, false);
      assertThat(world.violation()).as("seed %s", seed).isNull();
      used.addAll(world.choices.usedMethods());
      configurations.add(world.config());
    }
  }

  @Test
  void everyPublicOption_isRandomizedByTheSimulationOrExplicitlyExcluded() {
    Set<String> notDrawn = new TreeSet<>();
    for (Class<?> type : API) {
      for (Method method : type.getMethods()) {
        if (method.getDeclaringClass() != Object.class
            && !Modifier.isStatic(method.getModifiers())) {
          notDrawn.add(type.getSimpleName() + "." + method.getName());
        }
      }
    }
    notDrawn.removeAll(used);

    assertThat(notDrawn)
        .as("draw a new option with DrawnOptions.maybeSetNewOption, or add it to EXCLUDED")
        .containsExactlyInAnyOrderElementsOf(EXCLUDED_METHODS);
  }

  @Test
  void everyRandomizedSetting_variesAndIsMostOftenTheDefault() throws Exception {
    CacheConfiguration<?, ?> defaults;
    try (InMemoryPaddock memory = InMemoryPaddock.create()) {
      defaults = memory.paddock().cache("c", Codecs.string()).build().configuration();
    }
    for (RecordComponent setting : CacheConfiguration.class.getRecordComponents()) {
      if (Set.of("name", "codec").contains(setting.getName())
          || EXCLUDED_METHODS.contains("CacheBuilder." + setting.getName())) {
        continue;
      }
      Map<Object, Integer> counts = new HashMap<>();
      for (CacheConfiguration<?, ?> each : configurations) {
        counts.merge(setting.getAccessor().invoke(each), 1, Integer::sum);
      }

      assertThat(counts)
          .as(setting.getName())
          .hasSizeGreaterThan(1)
          .containsEntry(setting.getAccessor().invoke(defaults), Collections.max(counts.values()));
    }
  }
}
