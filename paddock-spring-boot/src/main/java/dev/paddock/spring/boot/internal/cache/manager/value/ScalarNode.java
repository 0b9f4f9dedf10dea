/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

import java.util.AbstractList;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The node {@code [scalar name, text]} of an immutable value. Most trees are only copied and
 * compared, so it keeps the value, and makes the text only when it is stored.
 */
final class ScalarNode extends AbstractList<String> {
  private final ScalarType type;
  final Object value;

  ScalarNode(ScalarType type, Object value) {
    this.type = type;
    this.value = value;
  }

  @Override
  public String get(int index) {
    return Objects.checkIndex(index, size()) == 0 ? type.name() : type.format().apply(value);
  }

  @Override
  public int size() {
    return 2;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ScalarNode node ? value.equals(node.value) : super.equals(other);
  }

  @Override
  public int hashCode() {
    return super.hashCode();
  }
}
