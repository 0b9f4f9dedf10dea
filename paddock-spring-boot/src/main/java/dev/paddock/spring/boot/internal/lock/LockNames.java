/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.internal.Sha256;
import java.nio.ByteBuffer;

/** Turns any lock name into a valid lease name. The mapping must be the same in every version. */
public final class LockNames {
  private static final int MAX_LENGTH = 200;
  private static final int KEPT_PREFIX_LENGTH = 100;

  private LockNames() {}

  /** Returns a valid name unchanged. Any other name becomes a valid prefix plus its SHA-256. */
  public static String leaseName(String name) {
    if (name.length() <= MAX_LENGTH && name.codePoints().allMatch(LockNames::isAllowedInName)) {
      return name;
    }
    StringBuilder shortened = new StringBuilder();
    name.substring(0, Math.min(name.length(), KEPT_PREFIX_LENGTH))
        .codePoints()
        .forEach(c -> shortened.appendCodePoint(isAllowedInName(c) ? c : '_'));
    return shortened.append('#').append(sha256(name)).toString();
  }

  private static boolean isAllowedInName(int codePoint) {
    return !Character.isISOControl(codePoint)
        && Character.getType(codePoint) != Character.SURROGATE;
  }

  private static String sha256(String name) {
    // Hash the raw chars, since a charset would replace unpaired surrogates and so merge names.
    ByteBuffer chars = ByteBuffer.allocate(2 * name.length());
    chars.asCharBuffer().put(name);
    return Sha256.hex(chars.array());
  }
}
