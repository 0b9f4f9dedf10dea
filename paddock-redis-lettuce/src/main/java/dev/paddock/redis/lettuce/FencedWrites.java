/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import static java.util.Objects.requireNonNull;

import dev.paddock.FenceOutcome;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.redis.FencedWrite;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.async.RedisScriptingAsyncCommands;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Sends {@link FencedWrite}s over the application's own connection, standalone or cluster.
 * Stateless; nothing blocks.
 */
public final class FencedWrites {
  private FencedWrites() {}

  /**
   * Sends a fenced write as one {@code EVAL}, which keeps its place in a pipeline or {@code MULTI}.
   *
   * @param commands the commands of a connection with {@link io.lettuce.core.codec.ByteArrayCodec}
   * @return whether the write was accepted, or Lettuce's exception. Without a reply the write may
   *     have happened, and sending it again is safe
   */
  public static CompletionStage<FenceOutcome> send(
      RedisScriptingAsyncCommands<byte[], byte[]> commands, FencedWrite write) {
    requireNonNull(commands, "commands");
    // Avoid EVALSHA: its retry after NOSCRIPT would run outside the MULTI, behind later writes.
    CompletionStage<List<byte[]>> sent =
        commands.eval(write.script(), ScriptOutputType.MULTI, write.keys(), write.args());
    CompletableFuture<FenceOutcome> result = new CompletableFuture<>();
    sent.whenComplete((reply, error) -> complete(result, write, reply, error));
    return result;
  }

  private static void complete(
      CompletableFuture<FenceOutcome> result,
      FencedWrite write,
      @Nullable List<byte[]> reply,
      @Nullable Throwable error) {
    Throwable cause = error == null ? null : FutureErrors.unwrap(error);
    if (cause != null || reply == null) {
      result.completeExceptionally(
          cause != null ? cause : new IllegalStateException("the script returned no reply"));
      return;
    }
    try {
      result.complete(write.outcome(reply));
    } catch (RuntimeException e) {
      result.completeExceptionally(e);
    }
  }
}
