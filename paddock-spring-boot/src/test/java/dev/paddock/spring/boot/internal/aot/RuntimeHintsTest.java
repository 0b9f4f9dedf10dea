/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.aot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.TypeReference;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

final class RuntimeHintsTest {
  private final RuntimeHints hints = new RuntimeHints();

  RuntimeHintsTest() {
    new PaddockRuntimeHints().registerHints(hints, getClass().getClassLoader());
  }

  @Test
  void scripts_areInTheImage() throws IOException {
    Resource[] scripts =
        new PathMatchingResourcePatternResolver()
            .getResources("classpath*:dev/paddock/redis/**/*.lua");
    assertThat(scripts).hasSizeGreaterThan(20);
    for (Resource script : scripts) {
      assertThat(
              RuntimeHintsPredicates.resource()
                  .forResource("dev/paddock/redis/" + script.getFilename()))
          .as(script.getFilename())
          .accepts(hints);
    }
  }

  @Test
  void classes_thatAreLookedForByName_areInTheImage() {
    for (String name :
        new String[] {
          "dev.paddock.redis.lettuce.LettuceStoreProvider",
          "dev.paddock.redis.lettuce.LettuceLeaseStoreProvider",
          "dev.paddock.jackson2.Jackson2Codec",
          "com.fasterxml.jackson.databind.ObjectMapper"
        }) {
      assertThat(RuntimeHintsPredicates.reflection().onType(TypeReference.of(name)))
          .as(name)
          .accepts(hints);
    }
  }
}
