/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

import java.util.AbstractMap;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of an object's fields, by name. Most trees are only copied and compared, so it keeps
 * them in the order of their class, and pairs them with the names only when it is stored.
 */
final class FieldNodes extends AbstractMap<String, @Nullable Object> {
  final ClassLayout layout;
  final @Nullable Object[] nodes;

  FieldNodes(ClassLayout layout, @Nullable Object[] nodes) {
    this.layout = layout;
    this.nodes = nodes;
  }

  @Override
  public Set<Map.Entry<String, @Nullable Object>> entrySet() {
    Map<String, @Nullable Object> byName = LinkedHashMap.newLinkedHashMap(nodes.length);
    layout.fields.keySet().forEach(name -> byName.put(name, nodes[byName.size()]));
    return byName.entrySet();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    if (other instanceof FieldNodes fields && layout.equals(fields.layout)) {
      return Arrays.equals(nodes, fields.nodes);
    }
    return super.equals(other);
  }

  @Override
  public int hashCode() {
    return super.hashCode();
  }
}
