/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Decodes the reply to TIME into microseconds since the epoch. */
final class ServerTimeOutput extends CommandOutput<byte[], byte[], Long> {
  private boolean hasReadSeconds;

  ServerTimeOutput() {
    super(ByteArrayCodec.INSTANCE, 0L);
  }

  @Override
  public void set(@Nullable ByteBuffer digits) {
    long number = 0;
    while (digits != null && digits.hasRemaining()) {
      byte digit = digits.get();
      if (digit < '0' || digit > '9') {
        setError("ERR TIME did not return a number");
        return;
      }
      number = number * 10 + (digit - '0');
    }
    set(number);
  }

  @Override
  public void set(long number) {
    output = hasReadSeconds ? output + number : number * 1_000_000;
    hasReadSeconds = true;
  }
}
