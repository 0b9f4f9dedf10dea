/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.entry;

import dev.paddock.Lookup;
import org.jspecify.annotations.Nullable;

/**
 * A loader's result.
 *
 * @param value null if the source has none
 * @param payload its encoded form; null if it was not encoded
 */
public record LoadedValue<V>(@Nullable V value, EntryCoder.@Nullable Payload payload) {
  public static <V> Lookup<V> toLookup(@Nullable V value) {
    return new Lookup<>(value == null ? Lookup.State.ABSENT : Lookup.State.PRESENT, value, false);
  }
}
