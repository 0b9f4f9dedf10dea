/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.Codec;
import java.lang.reflect.Type;

/**
 * Creates a codec for each type of cached value. Define a bean of this type to replace the default
 * JSON codecs. Implementations must be thread-safe.
 *
 * <p>The type comes from a method's return type or from {@code paddock.caches.<name>.types}, never
 * from stored data.
 */
@FunctionalInterface
public interface ValueCodecs {
  /**
   * Returns a codec for a type that has no type variables.
   *
   * @throws IllegalArgumentException if values of the type can't be encoded or decoded; the message
   *     says why
   */
  Codec<?> codecOf(Type type);
}
