/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import java.util.Objects;

/** Thrown when a property is invalid, conflicts with another, or needs a missing library. */
public final class InvalidPropertyException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String property;

  public InvalidPropertyException(String property, Object value, RuntimeException cause) {
    // Drop the builder option's name from the message, because the user knows only the property.
    super(
        property
            + " = "
            + value
            + ": "
            + String.valueOf(cause.getMessage()).replaceFirst("^\\w+ must ", "it must "),
        cause);
    this.property = property;
  }

  public InvalidPropertyException(String property, RuntimeException cause) {
    super(property + ": " + Objects.requireNonNullElse(cause.getMessage(), ""), cause);
    this.property = property;
  }

  String property() {
    return property;
  }
}
