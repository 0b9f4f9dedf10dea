/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.ClusterError;
import dev.paddock.spi.Environment;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Publishes change notifications that a script could not publish itself. Some servers route even
 * plain PUBLISH by slot, so a script reaches only the channels in its keys' slot.
 */
final class ChangePublisher {
  private static final System.Logger log = System.getLogger("dev.paddock.redis");
  private static final long REJECTION_BACKOFF_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The channel is passed as the key, which routes the script to the channel's slot. */
  private static final byte[] PUBLISH_SCRIPT =
      "redis.call('PUBLISH', KEYS[1], ARGV[1]) return 'OK'".getBytes(US_ASCII);

  private final RedisTransport transport;
  private final Environment environment;

  /** For each channel, the nanoTime when Redis last rejected a PUBLISH, for example by ACL. */
  private final Map<ByteBuffer, Long> rejectedAtNanos = new ConcurrentHashMap<>();

  ChangePublisher(RedisTransport transport, Environment environment) {
    this.transport = transport;
    this.environment = environment;
  }

  void publish(byte[] channel, byte[] message) {
    Long refused = rejectedAtNanos.get(ByteBuffer.wrap(channel));
    if (refused != null && environment.nanoTime() - refused < REJECTION_BACKOFF_NANOS) {
      return;
    }
    transport
        .eval(PUBLISH_SCRIPT, new byte[][] {channel}, new byte[][] {message})
        .whenComplete((reply, error) -> {
          if (error != null) {
            onPublishFailure(channel, FutureErrors.unwrapAll(error));
          }
        });
  }

  private void onPublishFailure(byte[] channel, Throwable error) {
    boolean first =
        error instanceof RedisReplyException reply
            && ClusterError.of(reply).kind() == ClusterError.Kind.OTHER
            && rejectedAtNanos.put(ByteBuffer.wrap(channel), environment.nanoTime()) == null;
    log.log(
        first ? System.Logger.Level.INFO : System.Logger.Level.DEBUG,
        () ->
            "Cannot publish to "
                + new String(channel, UTF_8)
                + ". If other processes use a near cache or tags, they will see changes late;"
                + " grant PUBLISH on this channel. Cause: "
                + error.getMessage());
  }
}
