/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.spi.StoreKey;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** {@code -Dpaddock.parsers.seed=N} draws other messages and damage. */
final class OutboxMessageTest {
  private static final long SEED = Long.getLong("paddock.parsers.seed", 1);
  private static final String REPLAY = "-Dpaddock.parsers.seed=" + SEED + ": %s";

  /** No JVM can allocate the largest length, so a decoder that trusted it would fail the test. */
  private static final int[] WRONG_LENGTHS = {-1, 0, 1, Integer.MIN_VALUE, Integer.MAX_VALUE};

  private final Random random = new Random(SEED);

  private static OutboxMessage decode(byte[] payload) {
    return OutboxMessage.decode(new OutboxRow(new byte[0], "c", payload, OutboxRow.NEW, 0));
  }

  private byte[] drawBytes() {
    byte[] bytes = new byte[random.nextInt(4) == 0 ? 0 : random.nextInt(12)];
    if (random.nextBoolean()) {
      random.nextBytes(bytes);
    }
    return bytes;
  }

  private OutboxMessage drawMessage() {
    Invalidation.Kind[] kinds = Invalidation.Kind.values();
    Invalidation.Kind kind = kinds[random.nextInt(kinds.length)];
    StoreKey target = StoreKey.of(drawBytes(), drawBytes());
    return new OutboxMessage(
        new Invalidation(kind, "c", target, random.nextLong(), random.nextLong()),
        kind == Invalidation.Kind.KEY && random.nextBoolean() ? drawBytes() : null);
  }

  @Test
  void decode_randomMessage_returnsWhatWasEncoded() {
    for (int i = 0; i < 1_000; i++) {
      OutboxMessage message = drawMessage();
      OutboxMessage read = decode(message.encode());

      assertThat(read.invalidation()).as(REPLAY, message).isEqualTo(message.invalidation());
      assertThat(read.invalidation().subject()).isEqualTo(message.invalidation().subject());
      assertThat(read.customPayload()).as(REPLAY, message).isEqualTo(message.customPayload());
    }
  }

  @Test
  void decode_damagedPayload_isRefused_unlessItIsTheEncodingOfAnotherMessage() {
    for (int i = 0; i < 5_000; i++) {
      byte[] damaged = damage(drawMessage().encode());
      String hex = HexFormat.of().formatHex(damaged);
      OutboxMessage read;
      try {
        read = decode(damaged);
      } catch (RuntimeException e) {
        assertThat(e)
            .as(REPLAY, hex)
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessage("the payload is damaged or from a newer version of Paddock");
        continue;
      }
      assertThat(read.encode()).as(REPLAY, hex).isEqualTo(damaged);
    }
  }

  @Test
  void decode_keyWhoseLengthHasShrunk_isRefusedInsteadOfNamingAnotherKey() {
    StoreKey key = StoreKey.of(new byte[0], "42".getBytes(UTF_8));
    byte[] payload =
        new OutboxMessage(new Invalidation(Invalidation.Kind.KEY, "c", key, 0, 0), null).encode();
    // The key's length ends before its two bytes and the length of the empty third field.
    payload[payload.length - 7] = 1;

    assertThatIllegalArgumentException().isThrownBy(() -> decode(payload));
  }

  private byte[] damage(byte[] payload) {
    int at = random.nextInt(payload.length - 3);
    ByteBuffer buffer = ByteBuffer.wrap(payload);
    return switch (random.nextInt(4)) {
      case 0 -> Arrays.copyOf(payload, random.nextInt(payload.length + 5));
      case 1 -> buffer.put(at, (byte) random.nextInt()).array();
      case 2 -> buffer.put(1, (byte) "KCTA".charAt(random.nextInt(4))).array();
      default -> buffer.putInt(at, WRONG_LENGTHS[random.nextInt(WRONG_LENGTHS.length)]).array();
    };
  }
}
