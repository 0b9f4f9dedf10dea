/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import static dev.paddock.spring.boot.internal.settings.CacheProperty.Kind.OWN;

import dev.paddock.spring.boot.internal.settings.CacheProperty.AppliesTo;
import java.util.ArrayList;
import java.util.List;

/** The settings of one cache, under {@code paddock.caches.<name>}. */
public final class NamedCacheSettings extends CacheSettings {
  /** Value types that no method declares, such as com.example.Post: none by default. */
  private List<String> types = new ArrayList<>();

  @AppliesTo(OWN)
  public List<String> getTypes() {
    return types;
  }

  public void setTypes(List<String> types) {
    this.types = types;
  }
}
