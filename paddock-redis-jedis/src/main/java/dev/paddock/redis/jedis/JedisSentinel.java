/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.RedisUriText;
import dev.paddock.redis.internal.SentinelWatch;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;

/** A client for one Sentinel. It opens a new connection after any failure. */
final class JedisSentinel implements SentinelWatch.SentinelClient {
  private final JedisExecutor workers;
  private final HostAndPort address;
  private final JedisClientConfig config;
  private volatile @Nullable Connection connection;
  private volatile boolean closed;

  JedisSentinel(JedisExecutor workers, HostAndPort address, JedisClientConfig config) {
    this.workers = workers;
    this.address = address;
    this.config = config;
  }

  @Override
  public String address() {
    return RedisUriText.formatAddress(address.getHost(), address.getPort());
  }

  @Override
  public CompletionStage<List<byte[]>> sendCommand(String subcommand, String name) {
    return workers.supplyAsync(
        () -> executeCommand(new CommandArguments(Command.SENTINEL).add(subcommand).add(name)));
  }

  private List<byte[]> executeCommand(CommandArguments command) {
    Connection open = connection;
    if (open == null) {
      open = new NonReconnectingConnection(address, config);
      connection = open;
    }
    boolean keep = false;
    try {
      List<byte[]> reply = JedisReplies.flatten(open.executeCommand(command));
      keep = !closed;
      return reply;
    } catch (JedisDataException e) {
      throw new RedisReplyException(String.valueOf(e.getMessage()));
    } finally {
      if (!keep) {
        disconnect();
      }
    }
  }

  private void disconnect() {
    Connection open = connection;
    connection = null;
    if (open != null) {
      NonReconnectingConnection.abort(open);
    }
  }

  @Override
  public void close() {
    closed = true;
    disconnect();
  }
}
