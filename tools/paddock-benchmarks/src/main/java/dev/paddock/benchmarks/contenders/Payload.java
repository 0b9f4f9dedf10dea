/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import java.util.Arrays;

/** The value that the benchmarks cache. */
public final class Payload {
  public static final int BYTES = 200;

  private Payload() {}

  public static byte[] value() {
    byte[] value = new byte[BYTES];
    Arrays.fill(value, (byte) 'v');
    return value;
  }
}
