/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command sent to an {@link InMemoryRedis}, or a pub/sub message sent to a subscriber.
 *
 * @param number the sequence number among the server's requests and messages, starting at 1
 * @param client the name of the sender, or of the recipient of a message; see {@link
 *     InMemoryRedis#connect}
 * @param name {@code GET}, {@code MGET}, {@code EVALSHA}, {@code EVAL}, {@code TIME}, {@code
 *     SUBSCRIBE}, or {@code MESSAGE} for a message
 * @param script the source of the script; null if the request runs none or the server does not know
 *     it
 * @param keys the keys or the channel; do not modify the arrays
 * @param args the arguments after the keys; do not modify the arrays
 * @since 0.1.0
 */
public record RedisRequest(
    long number,
    String client,
    String name,
    @Nullable String script,
    List<byte[]> keys,
    List<byte[]> args) {

  /** Copies the lists, but not the arrays in them. */
  public RedisRequest {
    keys = List.copyOf(keys);
    args = List.copyOf(args);
  }

  /**
   * Returns whether this request runs a script whose source contains the given text, such as the
   * name in its opening comment.
   */
  public boolean runs(String text) {
    return script != null && script.contains(text);
  }

  RedisRequest withScript(@Nullable String text) {
    return new RedisRequest(number, client, name, text, keys, args);
  }
}
