/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.cli.common.Certificates;
import dev.paddock.cli.common.RedisClients;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.CommandHandler;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Streams one server's MONITOR output. Lettuce opens the connection, with TLS and authentication,
 * but cannot read that output, so a Netty handler intercepts it.
 */
final class Monitor implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final RedisClient client;
  private final RedisCommands<String, String> markerConnection;
  private final RedisCommands<String, String> monitorConnection;
  private final OutputHandler handler;

  /** Connects to the server. Monitoring starts with {@link #begin}. */
  Monitor(SharedResources shared, RedisURI uri, Consumer<String> lines, Runnable onClose) {
    handler = new OutputHandler(lines, onClose);
    client =
        RedisClient.create(
            shared.resources, RedisURI.builder(uri).withTimeout(CONNECT_TIMEOUT).build());
    ClientOptions options = RedisClients.of(List.of(uri), Certificates.OF_JVM).options();
    // Disable reconnects: a new connection would not run MONITOR, and would silently miss commands.
    client.setOptions(options.mutate().autoReconnect(false).build());
    try {
      markerConnection = client.connect().sync();
      monitorConnection = shared.connect(client, handler);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  static String address(RedisURI uri) {
    return uri.getHost() + ":" + uri.getPort();
  }

  void begin() {
    handler.active = true;
    monitorConnection.dispatch(CommandType.MONITOR, new StatusOutput<>(StringCodec.UTF8));
  }

  /** Sends an ECHO, which appears in the output after all earlier commands. */
  void sendMarker(String text) {
    markerConnection.echo(text);
  }

  @Override
  public void close() {
    client.shutdown(Duration.ZERO, SHUTDOWN_TIMEOUT);
  }

  /** Provides the monitors' shared threads, and installs the handler on their connections. */
  static final class SharedResources implements NettyCustomizer, AutoCloseable {
    private static final int THREADS = 2;

    private final ReentrantLock lock = new ReentrantLock();
    private final ClientResources resources =
        ClientResources.builder()
            .ioThreadPoolSize(THREADS)
            .computationThreadPoolSize(THREADS)
            .nettyCustomizer(this)
            .build();
    private volatile @Nullable OutputHandler pendingHandler;

    private RedisCommands<String, String> connect(RedisClient client, OutputHandler handler) {
      lock.lock();
      try {
        pendingHandler = handler;
        return client.connect().sync();
      } finally {
        pendingHandler = null;
        lock.unlock();
      }
    }

    @Override
    public void close() {
      resources
          .shutdown(0, SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
          .awaitUninterruptibly(CONNECT_TIMEOUT.toMillis());
    }

    @Override
    public void afterChannelInitialized(Channel channel) {
      OutputHandler handler = pendingHandler;
      if (handler != null) {
        // Insert the handler just before Lettuce's own, where TLS data is already decrypted.
        String under = channel.pipeline().context(CommandHandler.class).name();
        channel.pipeline().addBefore(under, "tap", handler);
      }
    }
  }

  /** Lets Lettuce receive the first reply to MONITOR, and intercepts all later lines. */
  private static final class OutputHandler extends ChannelInboundHandlerAdapter {
    private final Consumer<String> lineConsumer;
    private final Runnable onClose;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private boolean firstReplySeen;
    volatile boolean active;

    OutputHandler(Consumer<String> lineConsumer, Runnable onClose) {
      this.lineConsumer = lineConsumer;
      this.onClose = onClose;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (!active || !(message instanceof ByteBuf bytes)) {
        context.fireChannelRead(message);
        return;
      }
      try {
        while (bytes.isReadable()) {
          byte next = bytes.readByte();
          line.write(next);
          if (next == '\n') {
            dispatchLine(context);
          }
        }
      } finally {
        bytes.release();
      }
    }

    private void dispatchLine(ChannelHandlerContext context) {
      byte[] taken = line.toByteArray();
      line.reset();
      if (firstReplySeen) {
        lineConsumer.accept(new String(taken, 1, taken.length - 1, UTF_8).stripTrailing());
      } else {
        firstReplySeen = true;
        context.fireChannelRead(Unpooled.wrappedBuffer(taken));
        context.fireChannelReadComplete();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      onClose.run();
      context.fireChannelInactive();
    }
  }
}
