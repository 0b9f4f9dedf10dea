/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.badexamples.spi;

import dev.paddock.internal.Checks;
import java.time.Duration;

final class KnowsTheEngine {
  Duration call() {
    return Checks.checkMaxWait(Duration.ZERO);
  }

  Class<?> mention() {
    return Checks.class;
  }
}
