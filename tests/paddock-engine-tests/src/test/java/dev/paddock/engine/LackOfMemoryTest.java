/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheProblem;
import dev.paddock.StoreException;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.internal.cache.protocol.FillStore;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command that fails because the JVM has no memory left is not blamed on Redis. */
final class LackOfMemoryTest {
  private final Fleet fleet = new Fleet();
  private final Throwable lackOfMemory =
      new IllegalStateException(new OutOfMemoryError("Cannot reserve 4194304 bytes"));

  private Node nodeWhoseStoreFails(String operation, Function<Object, Throwable> failureFor) {
    fleet.storeWrapper =
        store ->
            (FillStore)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {FillStore.class},
                    (proxy, method, args) ->
                        method.getName().equals(operation)
                            ? CompletableFuture.failedFuture(failureFor.apply(args[0]))
                            : method.invoke(store, args));
    return fleet.node("a");
  }

  private static String problemOf(Node node) {
    assertThat(node.paddock.problems()).hasSize(1);
    return node.paddock.problems().stream().map(CacheProblem::message).findAny().orElseThrow();
  }

  private static void assertBlamesTheJvm(Node node) {
    assertThat(problemOf(node))
        .containsOnlyOnce("This JVM has run out of memory")
        .contains("-XX:MaxDirectMemorySize")
        .doesNotContain("Check that Redis");
  }

  @ParameterizedTest
  @ValueSource(strings = {"read", "acquire"})
  void failedCommand_namesTheJvmAndTheFlag(String operation) {
    Node a = nodeWhoseStoreFails(operation, request -> lackOfMemory);

    a.get("k");
    fleet.advance(ofSeconds(1));

    assertBlamesTheJvm(a);
  }

  @Test
  void failedReadOfTheApplication_namesTheJvmAndTheFlag() {
    AdoptedNode a = new AdoptedNode(fleet, "a", builder -> builder);

    a.protector.circuitBreakerFor(bytes("k"), 0).recordFailure(lackOfMemory);

    assertBlamesTheJvm(a.node);
  }

  @Test
  void outage_whileAKeyNamesTheError_stillBlamesRedis() {
    Node a = nodeWhoseStoreFails("read", key -> new StoreException("GET of " + key, null, false));

    a.get("OutOfMemoryError");
    fleet.advance(ofSeconds(1));

    assertThat(problemOf(a)).contains("Check that Redis is reachable").doesNotContain("JVM");
  }
}
