/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a reply into a flat list of byte arrays. It also accepts numbers, simple strings and
 * nested arrays, because a decoding exception would fail the connection and all its commands.
 */
final class FlatListOutput extends CommandOutput<byte[], byte[], List<byte[]>> {
  private static final byte[] EMPTY_BYTES = new byte[0];

  private boolean listAllocated;

  FlatListOutput() {
    super(ByteArrayCodec.INSTANCE, new ArrayList<>(0));
  }

  @Override
  public void multi(int count) {
    if (!listAllocated && count > 0) {
      output = new ArrayList<>(count);
      listAllocated = true;
    }
  }

  @Override
  public void set(@Nullable ByteBuffer bytes) {
    output.add(bytes == null ? EMPTY_BYTES : codec.decodeValue(bytes));
  }

  @Override
  public void set(long integer) {
    output.add(Long.toString(integer).getBytes(StandardCharsets.US_ASCII));
  }

  @Override
  public void set(double number) {
    output.add(Double.toString(number).getBytes(StandardCharsets.US_ASCII));
  }

  @Override
  public void set(boolean value) {
    output.add(new byte[] {(byte) (value ? '1' : '0')});
  }
}
