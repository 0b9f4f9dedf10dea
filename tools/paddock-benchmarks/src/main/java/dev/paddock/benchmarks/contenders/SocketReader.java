/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import java.net.URI;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol.Command;

/**
 * Sends GET over one blocking socket per thread, with no pool, queue or thread handoff. No Java
 * client for Redis can be much faster.
 */
final class SocketReader implements StoringReader {
  private final HostAndPort server;
  private final Queue<Connection> openConnections = new ConcurrentLinkedQueue<>();
  private final ThreadLocal<Connection> threadConnection = ThreadLocal.withInitial(this::connect);

  SocketReader(String uri) {
    URI parts = URI.create(uri);
    server = new HostAndPort(parts.getHost(), parts.getPort());
  }

  private Connection connect() {
    Connection connection = new Connection(server);
    openConnections.add(connection);
    return connection;
  }

  @Override
  public byte @Nullable [] read(String key, Source source) {
    return (byte[])
        threadConnection
            .get()
            .executeCommand(new CommandArguments(Command.GET).key(LuaScript.bytes(key)));
  }

  @Override
  public void store(String key, byte[] value) {
    var _ =
        threadConnection
            .get()
            .executeCommand(
                new CommandArguments(Command.PSETEX)
                    .key(LuaScript.bytes(key))
                    .add(LuaScript.TTL_MILLIS)
                    .add(value));
  }

  @Override
  public void close() {
    openConnections.forEach(Connection::close);
  }
}
