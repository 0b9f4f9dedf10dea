/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.lettuce.core.LettuceFutures;
import io.lettuce.core.api.async.BaseRedisAsyncCommands;
import io.lettuce.core.cluster.api.async.RedisAdvancedClusterAsyncCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.NestedMultiOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.ProtocolKeyword;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Custom Lettuce commands that go to a primary, or to the given node of a Cluster. Lettuce may send
 * its built-in SCAN to a replica.
 */
@SuppressWarnings("deprecation") // Lettuce deprecates name(), which every enum has.
enum PrimaryCommand implements ProtocolKeyword {
  EVAL,
  EVALSHA,
  SCAN;

  @Override
  public byte[] getBytes() {
    return name().getBytes(US_ASCII);
  }

  static List<?> scan(
      RedisConnectionFactory factory,
      RedisConnection connection,
      @Nullable String nodeId,
      byte[][] args) {
    return SCAN.send(
        factory, connection, nodeId, new CommandArgs<>(ByteArrayCodec.INSTANCE).addValues(args));
  }

  /**
   * Runs a script on the Cluster node with the given ID. If there is no ID, or that node does not
   * serve the keys, the client chooses the node.
   */
  Object runScript(
      RedisConnectionFactory factory,
      RedisConnection connection,
      @Nullable String nodeId,
      byte[] script,
      byte[][] keys,
      byte[][] args) {
    ByteArrayCodec codec = ByteArrayCodec.INSTANCE;
    var all = new CommandArgs<>(codec).add(script).add(keys.length).addKeys(keys).addValues(args);
    try {
      return send(factory, connection, nodeId, all);
    } catch (RuntimeException e) {
      if (nodeId != null && isRedirect(e)) {
        return send(factory, connection, null, all);
      }
      throw e;
    }
  }

  private static boolean isRedirect(RuntimeException failure) {
    String reply = String.valueOf(NestedExceptionUtils.getMostSpecificCause(failure).getMessage());
    return reply.startsWith("MOVED ") || reply.startsWith("ASK ");
  }

  /** Sends this command, to the Cluster node with the given ID if there is one. */
  @SuppressWarnings("unchecked") // Spring's connections use the byte array codec.
  private List<Object> send(
      RedisConnectionFactory factory,
      RedisConnection connection,
      @Nullable String nodeId,
      CommandArgs<byte[], byte[]> args) {
    var commands = (BaseRedisAsyncCommands<byte[], byte[]>) connection.getNativeConnection();
    try {
      if (nodeId != null) {
        commands =
            ((RedisAdvancedClusterAsyncCommands<byte[], byte[]>) commands).getConnection(nodeId);
      }
      return LettuceFutures.awaitOrCancel(
          commands.dispatch(this, new NestedMultiOutput<>(ByteArrayCodec.INSTANCE), args),
          FactoryTraits.lettuceTimeoutOrZero(factory).toNanos(),
          NANOSECONDS);
    } catch (RuntimeException e) {
      throw Objects.requireNonNullElse(factory.translateExceptionIfPossible(e), e);
    }
  }
}
