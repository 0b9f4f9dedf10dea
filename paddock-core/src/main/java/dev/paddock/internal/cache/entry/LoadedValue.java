/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import dev.paddock.Lookup;
import org.jspecify.annotations.Nullable;

/** A loader's value (null if the source has none), and its payload (null if not encoded). */
public record LoadedValue<V>(@Nullable V value, EntryCoder.@Nullable Payload payload) {
  public static <V> Lookup<V> toLookup(@Nullable V value) {
    return new Lookup<>(value == null ? Lookup.State.ABSENT : Lookup.State.PRESENT, value, false);
  }
}
