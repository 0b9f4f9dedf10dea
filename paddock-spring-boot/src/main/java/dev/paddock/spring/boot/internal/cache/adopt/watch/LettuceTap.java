/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.CommandListenerWriter;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisChannelWriter;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.StatefulRedisConnectionImpl;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.protocol.CommandExpiryWriter;
import io.lettuce.core.protocol.CommandWrapper;
import io.lettuce.core.protocol.DefaultEndpoint;
import io.lettuce.core.protocol.Endpoint;
import io.lettuce.core.protocol.ReadOnlyCommands.ReadOnlyPredicate;
import io.lettuce.core.protocol.RedisCommand;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Reports the commands of a Lettuce client, on the thread that sends them.
 *
 * <p>A {@code CommandListener} would switch off Lettuce's backpressure and its longer timeouts
 * during maintenance, and a Netty handler would run too late and on the wrong thread. So this wraps
 * the writer of each connection to a server, and passes each command on unchanged. Lettuce reports
 * a connection after its handshake, and before anybody can use it.
 *
 * <p>A connection to a Cluster or to replicas routes commands to such connections. If it has to
 * connect first, it passes the command on from an I/O thread, where the sender is unknown. Its
 * writer cannot be wrapped, because Lettuce casts it. But that writer asks a predicate, on the
 * sender's thread, whether the command only reads. So this wraps that predicate too.
 *
 * <p>Lettuce keeps its listeners in a set, so a client gets only one of several equal taps.
 */
record LettuceTap(BiConsumer<WatchedCommand, List<String>> listener)
    implements RedisConnectionStateListener {
  private static final ByteBuffer PADDOCK_KEY_PREFIX =
      US_ASCII.encode(WatchedCommand.PADDOCK_KEY_PREFIX);

  /** The commands that a predicate has reported. Each may still pass several writers. */
  private static final Set<RedisCommand<?, ?, ?>> ROUTED =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  /**
   * Taps the present and future connections of a started factory. Calling it again changes nothing.
   * Returns false if they are out of reach.
   */
  static boolean attach(
      RedisConnectionFactory factory, BiConsumer<WatchedCommand, List<String>> listener) {
    AbstractRedisClient client = ((LettuceConnectionFactory) factory).getRequiredNativeClient();
    Collection<?> resources = SpringInternals.lettuceResources(client);
    LettuceTap tap = new LettuceTap(listener);
    if (resources == null || !tap.canWrapConnectionsOf(client)) {
      return false;
    }
    client.addListener(tap);
    if (client instanceof RedisClient standalone && routesToReplicas(factory)) {
      tap.wrapPredicateOfFutureConnections(standalone);
    }
    for (Object resource : Stream.concat(resources.stream(), sharedConnections(factory)).toList()) {
      if (resource instanceof RedisChannelHandler<?, ?> connection) {
        tap.wrap(connection);
      }
    }
    return true;
  }

  /**
   * Tries to wrap a connection that is never opened, because the client may have no other yet. That
   * fails if the JVM denies writes to final fields.
   */
  private boolean canWrapConnectionsOf(AbstractRedisClient client) {
    var endpoint = new DefaultEndpoint(client.getOptions(), client.getResources());
    var trial =
        new StatefulRedisConnectionImpl<>(
            endpoint, endpoint, ByteArrayCodec.INSTANCE, Duration.ZERO);
    wrap(trial);
    return trial.getChannelWriter() instanceof ReportingWriter;
  }

  private static boolean routesToReplicas(RedisConnectionFactory factory) {
    return FactoryTraits.mayReadFromReplicas(factory)
        || SpringInternals.lettuceConfiguration(factory)
            instanceof RedisStaticMasterReplicaConfiguration;
  }

  /** Returns the fields of the factory's holders, as a client lists no connection to replicas. */
  private static Stream<Object> sharedConnections(RedisConnectionFactory factory) {
    return fieldValues(factory)
        .filter(value -> value.getClass().getNestHost() == LettuceConnectionFactory.class)
        .flatMap(LettuceTap::fieldValues);
  }

  private static Stream<Object> fieldValues(Object owner) {
    return SpringInternals.fieldReferences(owner).stream()
        .flatMap(field -> Stream.ofNullable(field.get()));
  }

  /** Lettuce reports no connection to replicas, but gives it the predicate in these options. */
  private void wrapPredicateOfFutureConnections(RedisClient client) {
    ClientOptions options = client.getOptions();
    // A copy of a subclass would lose some of the application's settings.
    if (options.getClass() == ClientOptions.class
        && !(options.getReadOnlyCommands() instanceof ReportingPredicate)) {
      client.setOptions(
          options
              .mutate()
              .useHashIndexQueue(options.isUseHashIndexedQueue())
              .readOnlyCommands(new ReportingPredicate(options.getReadOnlyCommands(), this))
              .build());
    }
  }

  @Override
  public void onRedisConnected(RedisChannelHandler<?, ?> connection, SocketAddress address) {
    wrap(connection);
  }

  private void wrap(RedisChannelHandler<?, ?> connection) {
    RedisChannelWriter writer = connection.getChannelWriter();
    boolean leadsToOneServer =
        writer instanceof Endpoint
            || writer instanceof CommandExpiryWriter
            || writer instanceof CommandListenerWriter;
    if (!leadsToOneServer) {
      wrapPredicate(writer);
    } else if (!(writer instanceof ReportingWriter)) {
      SpringInternals.setLettuceWriter(connection, new ReportingWriter(writer, this));
    }
  }

  private void wrapPredicate(RedisChannelWriter router) {
    for (SpringInternals.FieldReference field : SpringInternals.fieldReferences(router)) {
      if (field.get() instanceof ReadOnlyPredicate own && !(own instanceof ReportingPredicate)) {
        try {
          field.set(new ReportingPredicate(own, this));
        } catch (IllegalAccessException e) {
          // Not expected, because attach has already set another final field of Lettuce's.
          Logs.of(LettuceTap.class).debug("Cannot watch a routing connection", e);
        }
      }
    }
  }

  private void report(RedisCommand<?, ?, ?> command, boolean isRouted) {
    byte[] name = command.getType().getBytes();
    if (WatchedCommand.named(name, name.length) == null) {
      return;
    }
    RedisCommand<?, ?, ?> original = CommandWrapper.unwrap(command);
    if (isRouted ? !ROUTED.add(original) : ROUTED.contains(original)) {
      return;
    }
    try {
      if (!beginsWithPaddockKey(command)) {
        parse(command);
      }
    } catch (RuntimeException e) {
      // Lettuce will meet the same failure of the codec, and report it in its usual way.
      Logs.of(LettuceTap.class).debug("Cannot encode a command", e);
    }
  }

  /** {@link WatchedCommand#ranges} would ignore such a command, so it need not be parsed. */
  private static boolean beginsWithPaddockKey(RedisCommand<?, ?, ?> command) {
    ByteBuffer key = command.getArgs() == null ? null : command.getArgs().getFirstEncodedKey();
    int length = PADDOCK_KEY_PREFIX.remaining();
    return key != null
        && key.remaining() >= length
        && key.slice(key.position(), length).equals(PADDOCK_KEY_PREFIX);
  }

  /** Encodes the command first, because Lettuce reveals only its first key. */
  private void parse(RedisCommand<?, ?, ?> command) {
    ByteBuf encoded = Unpooled.buffer();
    try {
      command.encode(encoded);
      new CommandParser(listener)
          .parse(encoded.array(), encoded.arrayOffset(), encoded.writerIndex());
    } finally {
      encoded.release();
    }
  }

  private record ReportingPredicate(ReadOnlyPredicate target, LettuceTap tap)
      implements ReadOnlyPredicate {
    @Override
    public boolean isReadOnly(RedisCommand<?, ?, ?> command) {
      tap.report(command, true);
      return target.isReadOnly(command);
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
      tap.report(command, false);
      return target.write(command);
    }

    @Override
    public <K, V> Collection<RedisCommand<K, V, ?>> write(
        Collection<? extends RedisCommand<K, V, ?>> commands) {
      commands.forEach(command -> tap.report(command, false));
      return target.write(commands);
    }
  }
}
