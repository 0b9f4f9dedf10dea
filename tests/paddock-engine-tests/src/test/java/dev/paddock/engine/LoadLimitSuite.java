/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.CacheBuilder;
import dev.paddock.LoadLimitState;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;

/**
 * The base class for tests of processes that share the load limit "db". It checks that each test
 * leaves nothing behind.
 */
abstract class LoadLimitSuite {
  final Fleet fleet = new Fleet();
  final Fleet.Source source = fleet.source;
  final List<String> started = new ArrayList<>();
  private int keys;

  LoadLimitSuite() {
    source.onLoad = context -> started.add(context.key());
  }

  @AfterEach
  void nothingIsLeft() {
    fleet.assertAtRest();
  }

  Node node(String name, int permits) {
    return node(name, permits, builder -> builder);
  }

  Node node(String name, int permits, UnaryOperator<CacheBuilder<String, String>> settings) {
    Node node = fleet.node(name, builder -> settings.apply(builder.loadLimit("db", permits)));
    pass(10);
    return node;
  }

  void pass(long millis) {
    fleet.advance(ofMillis(millis));
  }

  List<Answer> cold(Node node, int count) {
    List<Answer> answers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      answers.add(node.get("k" + keys++));
    }
    return answers;
  }

  /** Takes a permit until the returned future completes. */
  CompletableFuture<String> occupy(Node node) {
    CompletableFuture<String> end = new CompletableFuture<>();
    AsyncLoader<String, String> loader = (key, context) -> end;
    node.watch("occupant", node.cache.getAsync("k" + keys++, loader));
    pass(10);
    return end;
  }

  /** Returns a bulk loader that queries the source once for all keys of a call. */
  AsyncBulkLoader<String, String> bulk() {
    return (wanted, context) -> {
      String first = wanted.iterator().next();
      return source
          .loader()
          .loadAsync(first, context.of(first))
          .thenApply(value -> {
            Map<String, String> values = new HashMap<>();
            wanted.forEach(key -> values.put(key, value));
            return values;
          });
    };
  }

  static LoadLimitState state(Node node) {
    return node.paddock.loadLimits().get(0);
  }

  static void assertLoaded(List<Answer> answers) {
    assertThat(answers).extracting(Answer::value).containsOnly("v1");
  }
}
