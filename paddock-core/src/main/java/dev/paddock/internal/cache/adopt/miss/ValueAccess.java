/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.miss;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.internal.cache.adopt.KeyRange;

/** Whether the engine or only the application can read and write a key's value. */
public enum ValueAccess {
  /** The engine reads and writes the value itself, under the application's own key. */
  DIRECT(""),

  /**
   * The engine uses a separate key for the lease, and stores only a short-lived "load finished"
   * flag there. Each caller reads and writes the value through the application's code on its own
   * thread, so no value can reach another tenant.
   */
  SIGNALLED(KeyRange.SIGNAL_PREFIX);

  public final String prefix;

  ValueAccess(String prefix) {
    this.prefix = prefix;
  }

  public byte[] engineKey(byte[] key) {
    return this == DIRECT ? key : (prefix + new String(key, ISO_8859_1)).getBytes(ISO_8859_1);
  }
}
