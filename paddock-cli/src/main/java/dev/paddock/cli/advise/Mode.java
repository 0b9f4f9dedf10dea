/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import java.util.Locale;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The kind of cache, which determines the available settings. */
enum Mode {
  /** Paddock's own cache. */
  NATIVE,
  /** Spring's Redis cache or a cache-aside, which can refresh early but serves no stale value. */
  ADOPTED,
  /** Any other shared cache, which supports neither stale values nor early refresh. */
  COORDINATED;

  String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  static final class Converter implements ITypeConverter<Mode> {
    @Override
    public Mode convert(String text) {
      for (Mode mode : values()) {
        if (mode.text().equalsIgnoreCase(text)) {
          return mode;
        }
      }
      throw new TypeConversionException("must be native, adopted or coordinated");
    }
  }
}
