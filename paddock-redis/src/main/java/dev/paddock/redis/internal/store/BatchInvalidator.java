/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Deletes many of Paddock's own values with one script.
 *
 * <p>A sharding proxy may send that script to the server of its first key, where it would miss the
 * other values without an error. Such a proxy does split an MGET. So a key counts as invalidated
 * only once an MGET has found the eviction's mark, which no value or load can coexist with. Any
 * other key gets its own script.
 */
final class BatchInvalidator {
  /** For fewer keys, the round trip of the MGET would cost more than the batch saves. */
  private static final int MIN_KEYS = 100;

  /** A script for this many keys blocks Redis for about a millisecond. */
  private static final int MAX_KEYS_PER_SCRIPT = 125;

  private static final long PAUSE_AFTER_REFUSAL_NANOS = Duration.ofMinutes(1).toNanos();
  private static final byte[] EVICTION_MARK = {'E'};

  private final RedisTransport transport;
  private final Environment environment;
  private final ScriptCaller scripts;
  private final Function<StoreKey, CompletionStage<Void>> invalidateAlone;
  private volatile long pausedUntilNanos;

  BatchInvalidator(
      RedisTransport transport,
      Environment environment,
      ScriptCaller scripts,
      Function<StoreKey, CompletionStage<Void>> invalidateAlone) {
    this.transport = transport;
    this.environment = environment;
    this.scripts = scripts;
    this.invalidateAlone = invalidateAlone;
    this.pausedUntilNanos = environment.nanoTime();
  }

  boolean isWorthTrying(List<StoreKey> keys) {
    return keys.size() >= MIN_KEYS
        && transport.allowsScriptsAcrossSlots()
        && environment.nanoTime() - pausedUntilNanos >= 0;
  }

  /** Invalidates the keys with the arguments of INVALIDATE, and returns a stage for each. */
  List<CompletionStage<Void>> invalidate(List<StoreKey> keys, byte[][] args) {
    List<CompletableFuture<Void>> results =
        keys.stream().map(key -> new CompletableFuture<Void>()).toList();
    for (int from = 0; from < keys.size(); from += MAX_KEYS_PER_SCRIPT) {
      int to = Math.min(keys.size(), from + MAX_KEYS_PER_SCRIPT);
      runScript(keys.subList(from, to), args, results.subList(from, to));
    }
    return List.copyOf(results);
  }

  private void runScript(
      List<StoreKey> keys, byte[][] args, List<CompletableFuture<Void>> results) {
    byte[][] names = new byte[2 * keys.size()][];
    List<byte[]> leaseKeys = new ArrayList<>(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      names[2 * i] = keys.get(i).bytes();
      names[2 * i + 1] = SlotTags.leaseKey(names[2 * i]);
      leaseKeys.add(names[2 * i + 1]);
    }
    scripts
        .call(
            CacheScript.INVALIDATE.text(),
            "INVALIDATE",
            keys.size() + " keys",
            names,
            args,
            (reply, clock) ->
                ReplyParser.decode(
                    scripts.relayNotification(reply), clock, ReplyParser::decodeDone))
        .whenComplete((done, error) -> {
          if (error == null) {
            checkMarks(keys, transport.getAll(leaseKeys), results);
          } else if (error.getCause() instanceof RedisReplyException) {
            // A proxy may refuse keys of several slots, and an ACL may forbid one of the keys.
            pausedUntilNanos = environment.nanoTime() + PAUSE_AFTER_REFUSAL_NANOS;
            for (int i = 0; i < keys.size(); i++) {
              sendAlone(keys.get(i), results.get(i));
            }
          } else {
            results.forEach(result -> result.completeExceptionally(error));
          }
        });
  }

  private void checkMarks(
      List<StoreKey> keys,
      List<CompletionStage<byte @Nullable []>> records,
      List<CompletableFuture<Void>> results) {
    for (int i = 0; i < keys.size(); i++) {
      StoreKey key = keys.get(i);
      CompletableFuture<Void> result = results.get(i);
      records
          .get(i)
          .whenComplete((record, error) -> {
            if (Arrays.equals(record, EVICTION_MARK)) {
              result.complete(null);
            } else {
              sendAlone(key, result);
            }
          });
    }
  }

  private void sendAlone(StoreKey key, CompletableFuture<Void> result) {
    invalidateAlone
        .apply(key)
        .whenComplete((nothing, error) -> {
          if (error == null) {
            result.complete(null);
          } else {
            result.completeExceptionally(error);
          }
        });
  }
}
