/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A transport that can send SCAN. Behind an endpoint that hides its shards, that command covers all
 * of them, whereas a script sees only one.
 */
public interface KeyScanner {
  /**
   * Sends SCAN to the primary that has a key.
   *
   * @return the next cursor, followed by the keys; null if this client cannot send the command
   */
  @Nullable CompletionStage<List<byte[]>> scan(byte[] key, byte[][] args);
}
