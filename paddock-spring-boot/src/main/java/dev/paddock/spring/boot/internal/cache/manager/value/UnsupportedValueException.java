/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager.value;

/** Thrown if a value can't be stored or restored exactly. Messages name classes, never data. */
public sealed class UnsupportedValueException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public UnsupportedValueException(String reason) {
    super(reason);
  }

  UnsupportedValueException(Class<?> type, String reason) {
    this(type.getName() + " " + reason);
  }

  /** The value holds an association that Hibernate has not loaded, so it came from a database. */
  public static final class LazyAssociation extends UnsupportedValueException {
    private static final long serialVersionUID = 1;

    LazyAssociation(Class<?> type) {
      super(type, "is a lazy association that is not loaded");
    }
  }
}
