/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.internal.RedisError;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Runs scripts with EVALSHA, falls back to EVAL, and records any server time in their replies. */
final class ScriptCaller {
  private final RedisTransport transport;
  private final Environment environment;
  private final ServerClocks clocks;
  private final ChangePublisher relay;

  ScriptCaller(RedisTransport transport, Environment environment, ServerClocks clocks) {
    this.transport = transport;
    this.environment = environment;
    this.clocks = clocks;
    this.relay = new ChangePublisher(transport, environment);
  }

  /**
   * Returns a reply without any appended notification. If PUBLISH fails inside a script, the script
   * appends the notification to its reply, and this method publishes it instead.
   */
  @Nullable List<byte[]> relayNotification(@Nullable List<byte[]> reply) {
    if (reply == null || reply.size() != 3) {
      return reply;
    }
    relay.publish(reply.get(1), reply.get(2));
    return reply.subList(0, 1);
  }

  /** Decodes a script's reply, and passes the server's time to {@code clock} if it is included. */
  @FunctionalInterface
  interface Decoder<T> {
    T decode(@Nullable List<byte[]> reply, ReplyParser.ServerTimeListener clock)
        throws ReplyParser.MalformedReply;
  }

  /** Runs a script. The {@code operation} and {@code subject} are only for error messages. */
  <T> CompletionStage<T> call(
      ScriptText script,
      String operation,
      Object subject,
      byte[][] keys,
      byte[][] args,
      Decoder<T> decoder) {
    CompletableFuture<T> result = new CompletableFuture<>();
    send(script, operation, subject, keys, args, false, decoder, result);
    return result;
  }

  private <T> void send(
      ScriptText script,
      String operation,
      Object subject,
      byte[][] keys,
      byte[][] args,
      boolean sendSource,
      Decoder<T> decoder,
      CompletableFuture<T> result) {
    Object server = clocks.markInUse(keys[0]);
    long sent = environment.nanoTime();
    CompletionStage<List<byte[]>> stage;
    try {
      stage =
          sendSource
              ? transport.eval(script.bytes(), keys, args)
              : transport.evalsha(script.sha1(), keys, args);
    } catch (RuntimeException e) {
      stage = CompletableFuture.failedFuture(e);
    }
    stage.whenComplete((reply, error) -> {
      if (error == null) {
        T value;
        try {
          value =
              decoder.decode(
                  reply, millis -> clocks.recordServerTime(server, keys[0], sent, millis));
        } catch (ReplyParser.MalformedReply e) {
          result.completeExceptionally(
              StoreErrors.malformedReply(operation, subject, String.valueOf(e.getMessage())));
          return;
        }
        result.complete(value);
        return;
      }
      Throwable cause = FutureErrors.unwrapAll(error);
      if (!sendSource && StoreErrors.classify(cause) == RedisError.NO_SCRIPT) {
        send(script, operation, subject, keys, args, true, decoder, result);
      } else {
        result.completeExceptionally(StoreErrors.of(operation, subject, cause));
      }
    });
  }
}
