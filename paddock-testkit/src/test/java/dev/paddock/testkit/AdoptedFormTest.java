/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import dev.paddock.testkit.fillstore.FillStoreHarness;

final class AdoptedFormTest extends AdoptedFormContract {
  @Override
  FillStoreHarness newHarness() {
    return new InMemoryHarness(1);
  }
}
