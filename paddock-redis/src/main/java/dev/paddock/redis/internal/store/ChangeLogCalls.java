/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.internal.RedisError;
import dev.paddock.internal.cache.protocol.ChangeLogRequest;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Runs {@code change_log.lua}, which tracks when keys and caches were last invalidated. */
final class ChangeLogCalls {

  static final ScriptText SCRIPT = ScriptText.of("CHANGE_LOG");

  private static final int DIGITS_PER_FIELD = 16;

  private ChangeLogCalls() {}

  static CompletionStage<List<Long>> call(
      ScriptCaller scripts, StoreKey key, List<ChangeLogRequest> requests) {
    byte[][] args = requests.stream().map(ChangeLogCalls::encode).toArray(byte[][]::new);
    CompletableFuture<List<Long>> result = new CompletableFuture<>();
    scripts
        .call(
            SCRIPT,
            "CHANGE_LOG",
            key,
            new byte[][] {key.bytes()},
            args,
            (reply, clock) -> decode(reply, args.length + 1))
        .whenComplete((times, error) -> {
          if (error == null) {
            result.complete(times);
          } else if (makesLogUnusable(StoreErrors.classify(error.getCause()))) {
            result.complete(List.of());
          } else {
            result.completeExceptionally(error);
          }
        });
    return result;
  }

  private static boolean makesLogUnusable(RedisError error) {
    return error.isDenial() || error == RedisError.WRONG_TYPE;
  }

  private static byte[] encode(ChangeLogRequest request) {
    byte[] arg = new byte[1 + 2 * DIGITS_PER_FIELD];
    arg[0] = (byte) (request.records() ? 'R' : 'Q');
    Digits.putHex(arg, 1, request.subject());
    Digits.putHex(arg, 1 + DIGITS_PER_FIELD, request.writer());
    return arg;
  }

  static List<Long> decode(@Nullable List<byte[]> reply, int count)
      throws ReplyParser.MalformedReply {
    byte[] digits = ReplyParser.onlyString(reply);
    if (digits.length != count * DIGITS_PER_FIELD) {
      throw new ReplyParser.MalformedReply("expected " + count + " times");
    }
    List<Long> times = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      long time = Digits.parseDecimal(digits, i * DIGITS_PER_FIELD, DIGITS_PER_FIELD);
      if (time < 0) {
        throw new ReplyParser.MalformedReply("a time is invalid");
      }
      times.add(time);
    }
    return times;
  }
}
