/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import dev.paddock.internal.StoreFailures;
import dev.paddock.spi.HintSubscription;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects Paddock's Redis stores to a client library. Only Paddock's client modules and its test
 * kit implement it. A transport only sends commands. Paddock supplies the scripts, decodes the
 * replies and handles retries.
 *
 * <p><b>Errors.</b> A stage fails with a {@link RedisReplyException} if the server replied with an
 * error, and with a {@link dev.paddock.StoreException} if there was no reply. It must never fail
 * with an exception of the client library. A stage is allowed to stay incomplete forever.
 *
 * <p><b>Threads.</b> Implementations must be thread-safe, and only {@link #getHere} may block.
 */
public interface RedisTransport {

  /** Sends GET. The result is null if the key does not exist. */
  CompletionStage<byte @Nullable []> get(byte[] key);

  /**
   * Reads several keys, with MGET where possible. On a cluster, that takes one MGET for each slot,
   * which is nearly one for each key unless the keys share a hash tag. If a key has another Redis
   * type, MGET returns null for it, whereas GET may reply with an error. The default calls {@link
   * #get} for each key.
   *
   * @return one stage for each key, in the same order, with null for a missing value
   */
  default List<CompletionStage<byte @Nullable []>> getAll(List<byte[]> keys) {
    List<CompletionStage<byte @Nullable []>> all = new ArrayList<>(keys.size());
    for (byte[] key : keys) {
      all.add(get(key));
    }
    return all;
  }

  /**
   * Splits the reply to an MGET into one stage for each key. All stages fail if the reply fails or
   * has the wrong number of values.
   *
   * @param reply the values, with null for a missing one
   * @param keys the number of keys in the command
   */
  static List<CompletionStage<byte @Nullable []>> each(
      CompletionStage<List<byte @Nullable []>> reply, int keys) {
    List<CompletableFuture<byte @Nullable []>> all = new ArrayList<>(keys);
    for (int i = 0; i < keys; i++) {
      all.add(new CompletableFuture<>());
    }
    reply.whenComplete((values, error) -> {
      Throwable failure = error;
      if (failure == null && values.size() != keys) {
        failure =
            StoreFailures.noEffect(
                "MGET of " + keys + " keys returned " + values.size() + " values");
      }
      for (int i = 0; i < keys; i++) {
        if (failure == null) {
          all.get(i).complete(values.get(i));
        } else {
          all.get(i).completeExceptionally(failure);
        }
      }
    });
    return List.copyOf(all);
  }

  /**
   * Like {@link #get}, but may block, because the caller has to wait for the reply anyway. An
   * implementation that blocks must return a completed stage within one command timeout. The
   * default calls {@code get}.
   *
   * @return the value, or null if there is none
   */
  default CompletionStage<byte @Nullable []> getHere(byte[] key) {
    return get(key);
  }

  /**
   * Sends EVALSHA.
   *
   * <p>While a cluster slot is migrating, its node may redirect a script with ASK, and the new node
   * may reply TRYAGAIN because the script has two keys. In that case, the transport may send the
   * script again with only its first key, and pass the second key as the last argument.
   *
   * @param sha1 the hash of the script, as 40 hexadecimal digits
   * @param keys the keys, which all belong to one slot unless {@link #allowsScriptsAcrossSlots}
   * @return the bulk strings of an array reply, or a list of one if the reply is a bulk string
   */
  CompletionStage<List<byte[]>> evalsha(String sha1, byte[][] keys, byte[][] args);

  /**
   * Sends EVAL.
   *
   * @param keys the keys, which all belong to one slot unless {@link #allowsScriptsAcrossSlots}
   * @return the bulk strings of an array reply, or a list of one if the reply is a bulk string
   */
  CompletionStage<List<byte[]>> eval(byte[] script, byte[][] keys, byte[][] args);

  /**
   * Returns whether Paddock may try a script on keys of several slots, to invalidate them together.
   *
   * @return true if all commands go to one primary, including reads; by default false
   */
  default boolean allowsScriptsAcrossSlots() {
    return false;
  }

  /** Sends TIME to the server that has the key, and returns microseconds since the epoch. */
  CompletionStage<Long> timeMicros(byte[] key);

  /**
   * Identifies the server that holds a key, as far as the transport knows. Paddock uses it to track
   * each server's clock separately. Lock stores also treat a changed result as a reconnect.
   *
   * @return an object that is equal for all keys of one server
   */
  Object nodeOf(byte[] key);

  /**
   * Returns the time since the key's server last made progress on this transport's commands. Part
   * of a large reply counts as progress. A command does not time out while it is queued behind
   * others that are making progress.
   *
   * @return nanoseconds; by default {@link Long#MAX_VALUE}, so that each command is timed on its
   *     own
   */
  default long silentNanos(byte[] key) {
    return Long.MAX_VALUE;
  }

  /**
   * Returns whether notifications use sharded channels (SPUBLISH and SSUBSCRIBE).
   *
   * @return true for a cluster of version 7 or later
   */
  boolean shardedChannels();

  /**
   * Subscribes to a channel. Subscriptions to the same server share one connection.
   *
   * @param onMessage receives each message, and an empty array whenever messages may have been
   *     missed; does not block or throw
   */
  HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage);

  /**
   * Subscribes to an unsharded channel (PUBLISH), on which any server of a cluster may publish. The
   * default calls {@link #subscribe}, which is correct unless the transport uses sharded channels.
   *
   * @param onMessage receives each message, and an empty array whenever messages may have been
   *     missed; does not block or throw
   */
  default HintSubscription subscribeToAll(byte[] channel, Consumer<byte[]> onMessage) {
    return subscribe(channel, onMessage);
  }

  /** Closes the connections and threads of the transport. Calling it again has no effect. */
  void close();
}
