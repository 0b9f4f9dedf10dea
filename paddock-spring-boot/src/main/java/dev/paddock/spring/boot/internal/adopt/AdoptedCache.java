/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import dev.paddock.internal.claim.Coordinator;
import dev.paddock.internal.claim.Writes;

/** The engine's side of one adopted cache. Several names may share an engine. */
public record AdoptedCache(
    String name, dev.paddock.Cache<Object, Object> engine, boolean hasMaxWait) {
  Coordinator coordinator() {
    return Coordinator.of(engine);
  }

  Writes writes() {
    return coordinator().writes();
  }
}
