/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.spi.BarrierRequest;
import dev.paddock.spi.ChangeListener;
import dev.paddock.spi.StoreKey;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * What is said on the channel of a space: {@code K} and the key that was changed, or {@code B}, a
 * barrier in 16 digits and its label.
 */
final class ChangeMessages implements Consumer<byte[]> {
  private static final int MILLIS = 16;

  private final byte[] space;
  private final ChangeListener listener;
  private final Function<StoreKey, CompletionStage<Long>> readBarrier;

  ChangeMessages(
      byte[] space,
      ChangeListener listener,
      Function<StoreKey, CompletionStage<Long>> readBarrier) {
    this.space = space;
    this.listener = listener;
    this.readBarrier = readBarrier;
  }

  /** Passes a message on. An empty one says that some were missed; so does one of another form. */
  @Override
  public void accept(byte[] message) {
    if (message.length > 0 && message[0] == 'K') {
      listener.changed(StoreKey.of(Arrays.copyOfRange(message, 1, message.length)));
      return;
    }
    long barrier =
        message.length > MILLIS && message[0] == 'B' ? Digits.decimal(message, 1, MILLIS) : -1;
    if (barrier < 0) {
      listener.missed();
    } else {
      int label = 1 + MILLIS;
      confirm(new String(message, label, message.length - label, UTF_8), barrier);
    }
  }

  /**
   * All databases of a server share its channels, so a barrier counts only if this one has it. If
   * that can't be checked, a needless reload is the safe side.
   */
  private void confirm(String label, long barrier) {
    StoreKey key = BarrierRequest.keyOf(space, label.startsWith("t") ? label.substring(1) : null);
    readBarrier
        .apply(key)
        .whenComplete(
            (stored, error) -> {
              if (error != null || stored >= barrier) {
                listener.raised(label, barrier);
              } else {
                listener.unconfirmed(label);
              }
            });
  }
}
