/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A transport that can send SCAN directly. Behind a proxy that hides its shards, a direct SCAN
 * covers all shards, whereas a SCAN inside a script sees only one.
 */
public interface KeyScanner {
  /**
   * Sends SCAN to the primary that owns {@code key}.
   *
   * @return the next cursor, followed by the keys; null if this client cannot send the command
   */
  @Nullable CompletionStage<List<byte[]>> scan(byte[] key, byte[][] args);
}
