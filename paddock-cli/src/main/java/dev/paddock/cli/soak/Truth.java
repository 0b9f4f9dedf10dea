/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The source of truth: a version for each key, in a memory-mapped file. Changes are atomic and
 * immediately visible to all processes.
 */
final class Truth {
  private static final VarHandle LONGS =
      MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

  private final MappedByteBuffer bytes;

  private Truth(MappedByteBuffer bytes) {
    this.bytes = bytes;
  }

  static Truth open(Path file) {
    try (FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      return new Truth(
          channel.map(FileChannel.MapMode.READ_WRITE, 0, 2L * Terms.KEYS * Long.BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Counts a load and returns the key's current version, which starts at 1. */
  long load(int key) {
    long unused = (long) LONGS.getAndAdd(bytes, (Terms.KEYS + key) * Long.BYTES, 1L);
    return (long) LONGS.getVolatile(bytes, key * Long.BYTES) + 1;
  }

  /** Increments the key's version and returns the new one. */
  long change(int key) {
    return (long) LONGS.getAndAdd(bytes, key * Long.BYTES, 1L) + 2;
  }

  /** Returns the number of loads started by all processes. */
  long loads() {
    long sum = 0;
    for (int key = 0; key < Terms.KEYS; key++) {
      sum += (long) LONGS.getVolatile(bytes, (Terms.KEYS + key) * Long.BYTES);
    }
    return sum;
  }
}
