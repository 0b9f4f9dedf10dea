/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.ChangeListener;
import dev.paddock.spi.StoreKey;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Parses the messages on a cache's change channel. {@code K} is followed by a changed key, and
 * {@code B} by a 16-digit invalidation timestamp and the label of its tag or cache.
 */
final class ChangeMessageHandler implements Consumer<byte[]> {
  private static final int TIMESTAMP_DIGITS = 16;

  private final byte[] cachePrefix;
  private final ChangeListener listener;
  private final Function<StoreKey, CompletionStage<Long>> readInvalidationTime;

  ChangeMessageHandler(
      byte[] cachePrefix,
      ChangeListener listener,
      Function<StoreKey, CompletionStage<Long>> readInvalidationTime) {
    this.cachePrefix = cachePrefix;
    this.listener = listener;
    this.readInvalidationTime = readInvalidationTime;
  }

  /** Notifies the listener. An empty or unknown message means that changes may have been missed. */
  @Override
  public void accept(byte[] message) {
    if (message.length > 0 && message[0] == 'K') {
      listener.changed(StoreKey.of(Arrays.copyOfRange(message, 1, message.length)));
      return;
    }
    long timestamp =
        message.length > TIMESTAMP_DIGITS && message[0] == 'B'
            ? Digits.parseDecimal(message, 1, TIMESTAMP_DIGITS)
            : -1;
    if (timestamp < 0) {
      listener.missed();
    } else {
      int label = 1 + TIMESTAMP_DIGITS;
      verifyInvalidation(new String(message, label, message.length - label, UTF_8), timestamp);
    }
  }

  /**
   * Checks a message against the invalidation timestamp stored in Redis. All databases of a server
   * share the same channels, so the message may be about another database. If reading the timestamp
   * fails, the invalidation is applied anyway. At worst, that causes needless reloads.
   */
  private void verifyInvalidation(String label, long timestamp) {
    StoreKey key =
        BarrierRequest.keyOf(cachePrefix, label.startsWith("t") ? label.substring(1) : null);
    readInvalidationTime
        .apply(key)
        .whenComplete((stored, error) -> {
          if (error != null || stored >= timestamp) {
            listener.raised(label, timestamp);
          } else {
            listener.unconfirmed(label);
          }
        });
  }
}
