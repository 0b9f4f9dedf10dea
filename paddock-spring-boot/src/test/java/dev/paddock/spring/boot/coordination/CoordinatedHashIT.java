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

/** A home-made cache on a {@code RedisTemplate}. */
@Tag("ci")
final class CoordinatedHashIT extends CoordinatedCacheTck {
  @Override
  Consumer<AnnotationConfigApplicationContext> beans(int port) {
    return Instance.manager(
        factory -> new HomeMade.Manager(name -> new HomeMade.InHash(name, factory)));
  }
}
