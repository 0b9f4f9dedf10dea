/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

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
final class SourceOfTruth {
  private static final VarHandle LONG_VIEW =
      MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

  private final MappedByteBuffer bytes;

  private SourceOfTruth(MappedByteBuffer bytes) {
    this.bytes = bytes;
  }

  static SourceOfTruth open(Path file) {
    try (FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      return new SourceOfTruth(
          channel.map(FileChannel.MapMode.READ_WRITE, 0, 2L * Parameters.KEY_COUNT * Long.BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Counts a load and returns the key's current version, which starts at 1. */
  long load(int key) {
    var _ = (long) LONG_VIEW.getAndAdd(bytes, (Parameters.KEY_COUNT + key) * Long.BYTES, 1L);
    return (long) LONG_VIEW.getVolatile(bytes, key * Long.BYTES) + 1;
  }

  long incrementVersion(int key) {
    return (long) LONG_VIEW.getAndAdd(bytes, key * Long.BYTES, 1L) + 2;
  }

  long loadCount() {
    long sum = 0;
    for (int key = 0; key < Parameters.KEY_COUNT; key++) {
      sum += (long) LONG_VIEW.getVolatile(bytes, (Parameters.KEY_COUNT + key) * Long.BYTES);
    }
    return sum;
  }
}
