/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.coordination;

import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Caffeine in front of a home-made cache in Redis. */
@Tag("ci")
final class CoordinatedTwoLevelIT extends CoordinatedCacheTck {
  @Override
  Consumer<AnnotationConfigApplicationContext> beans(int port) {
    return Instance.manager(factory ->
        new HomeMade.Manager(name -> new HomeMade.TwoLevel(new HomeMade.InHash(name, factory))));
  }
}
