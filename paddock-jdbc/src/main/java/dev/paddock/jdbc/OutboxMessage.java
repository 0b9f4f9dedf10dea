/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.spi.StoreKey;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The payload of a row. Different Paddock versions may share the table, so any change to the
 * encoding needs a new {@link #ENCODING_VERSION}.
 *
 * @param invalidation what to send; for a custom message, it only supplies the cache name and a key
 *     for routing
 * @param customPayload the argument of the custom handler, or null
 */
@SuppressWarnings("ArrayRecordComponent") // Messages are never compared.
record OutboxMessage(Invalidation invalidation, byte @Nullable [] customPayload) {
  private static final byte ENCODING_VERSION = 1;
  private static final int HEADER_BYTES = 2 + 2 * Long.BYTES + 3 * Integer.BYTES;

  byte[] encode() {
    byte[] space = invalidation.target().space();
    byte[] subject = invalidation.subject();
    byte[] extra = customPayload == null ? new byte[0] : customPayload;
    char kind =
        switch (invalidation.kind()) {
          case KEY -> customPayload == null ? 'K' : 'C';
          case TAG -> 'T';
          case ALL -> 'A';
        };
    ByteBuffer out =
        ByteBuffer.allocate(HEADER_BYTES + space.length + subject.length + extra.length);
    out.put(ENCODING_VERSION).put((byte) kind);
    out.putLong(invalidation.marginMillis()).putLong(invalidation.markerTtlMillis());
    for (byte[] field : List.of(space, subject, extra)) {
      out.putInt(field.length).put(field);
    }
    return out.array();
  }

  static OutboxMessage decode(OutboxRow row) {
    ByteBuffer in = ByteBuffer.wrap(row.payload());
    if (in.remaining() < HEADER_BYTES || in.get() != ENCODING_VERSION) {
      throw unreadableException();
    }
    byte code = in.get();
    Invalidation.Kind kind =
        switch (code) {
          case 'K', 'C' -> Invalidation.Kind.KEY;
          case 'T' -> Invalidation.Kind.TAG;
          case 'A' -> Invalidation.Kind.ALL;
          default -> throw unreadableException();
        };
    long margin = in.getLong();
    long markerTtl = in.getLong();
    StoreKey target = StoreKey.of(readField(in), readField(in));
    byte[] extra = readField(in);
    // A damaged length or kind must not turn the row into the invalidation of another key.
    if (in.hasRemaining() || (code != 'C' && extra.length > 0)) {
      throw unreadableException();
    }
    return new OutboxMessage(
        new Invalidation(kind, row.cache(), target, margin, markerTtl), code == 'C' ? extra : null);
  }

  private static byte[] readField(ByteBuffer in) {
    int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw unreadableException();
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }

  private static IllegalArgumentException unreadableException() {
    return new IllegalArgumentException(
        "the payload is damaged or from a newer version of Paddock");
  }
}
