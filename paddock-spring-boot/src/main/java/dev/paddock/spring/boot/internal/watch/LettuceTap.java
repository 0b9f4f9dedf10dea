/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.watch;

import dev.paddock.redis.lettuce.internal.ReplyGuards;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.CommandListenerWriter;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisChannelWriter;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.protocol.CommandExpiryWriter;
import io.lettuce.core.protocol.Endpoint;
import io.lettuce.core.protocol.RedisCommand;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Reports the commands of a Lettuce client, on the thread that sends them.
 *
 * <p>A {@code CommandListener} would switch off Lettuce's backpressure and its longer timeouts
 * during maintenance. So this wraps the writer of each connection to a server, and passes each
 * command on unchanged. Lettuce reports a connection after its handshake, and before anybody can
 * use it. A connection to a Cluster or to replicas only routes commands to such connections.
 *
 * <p>Lettuce keeps its listeners in a set, so a client gets only one of several equal taps.
 */
record LettuceTap(BiConsumer<WatchedCommand, List<String>> listener)
    implements RedisConnectionStateListener {
  /**
   * Taps the present and future connections of a started factory, and gives them {@link
   * ReplyGuards}. Calling it again changes nothing. Returns false if they are out of reach.
   */
  static boolean attach(
      RedisConnectionFactory factory, BiConsumer<WatchedCommand, List<String>> listener) {
    AbstractRedisClient client = ((LettuceConnectionFactory) factory).getRequiredNativeClient();
    ReplyGuards.install(client);
    Collection<?> resources = SpringInternals.lettuceResources(client);
    if (resources == null || !SpringInternals.hasLettuceWriterField(RedisChannelHandler.class)) {
      return false;
    }
    LettuceTap tap = new LettuceTap(listener);
    client.addListener(tap);
    for (Object resource : resources) {
      if (resource instanceof RedisChannelHandler<?, ?> connection) {
        tap.wrapWriter(connection);
      }
    }
    return true;
  }

  @Override
  public void onRedisConnected(RedisChannelHandler<?, ?> connection, SocketAddress address) {
    wrapWriter(connection);
  }

  private void wrapWriter(RedisChannelHandler<?, ?> connection) {
    RedisChannelWriter writer = connection.getChannelWriter();
    boolean leadsToOneServer =
        writer instanceof Endpoint
            || writer instanceof CommandExpiryWriter
            || writer instanceof CommandListenerWriter;
    if (leadsToOneServer && !(writer instanceof ReportingWriter)) {
      SpringInternals.setLettuceWriter(connection, new ReportingWriter(writer, this));
    }
  }

  private void report(RedisCommand<?, ?, ?> command) {
    byte[] name = command.getType().getBytes();
    if (WatchedCommand.named(name, name.length) == null) {
      return;
    }
    // Encode the command, because Lettuce reveals only its first key.
    ByteBuf encoded = Unpooled.buffer();
    try {
      command.encode(encoded);
      new CommandParser(listener)
          .parse(encoded.array(), encoded.arrayOffset(), encoded.writerIndex());
    } catch (RuntimeException e) {
      // Lettuce will meet the same failure of the codec, and report it in its usual way.
      Logs.of(LettuceTap.class).debug("Cannot encode a command", e);
    } finally {
      encoded.release();
    }
  }

  /** Extends the decorator that Lettuce looks through when it changes a connection's timeout. */
  private static final class ReportingWriter extends CommandListenerWriter {
    private final RedisChannelWriter target;
    private final LettuceTap tap;

    ReportingWriter(RedisChannelWriter target, LettuceTap tap) {
      // Lettuce looks through only one, so skip that of the application's own command listeners.
      super(target instanceof CommandListenerWriter own ? own.getDelegate() : target, List.of());
      this.target = target;
      this.tap = tap;
    }

    @Override
    public <K, V, T> RedisCommand<K, V, T> write(RedisCommand<K, V, T> command) {
      tap.report(command);
      return target.write(command);
    }

    @Override
    public <K, V> Collection<RedisCommand<K, V, ?>> write(
        Collection<? extends RedisCommand<K, V, ?>> commands) {
      commands.forEach(tap::report);
      return target.write(commands);
    }
  }
}
