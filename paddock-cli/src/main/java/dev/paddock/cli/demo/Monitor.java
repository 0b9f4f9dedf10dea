/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Streams one server's MONITOR output. Lettuce does not support MONITOR, so it only handles TLS and
 * authentication, and a Netty handler intercepts the output.
 */
final class Monitor implements AutoCloseable {
  private static final Duration CONNECT_MAX = Duration.ofSeconds(10);
  private static final Duration SHUTDOWN = Duration.ofSeconds(2);

  private final RedisClient client;
  private final RedisCommands<String, String> marking;
  private final RedisCommands<String, String> listening;
  private final Tap tap;

  /**
   * Connects to the server. Monitoring starts with {@link #begin}.
   *
   * @param lines receives each line of output
   * @param end runs when the connection closes
   */
  Monitor(Taps taps, RedisURI uri, Consumer<String> lines, Runnable end) {
    tap = new Tap(lines, end);
    client =
        RedisClient.create(taps.resources, RedisURI.builder(uri).withTimeout(CONNECT_MAX).build());
    // After a silent reconnect, the connection would no longer be monitoring.
    client.setOptions(ClientOptions.builder().autoReconnect(false).build());
    try {
      marking = client.connect().sync();
      listening = taps.connect(client, tap);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  static String address(RedisURI uri) {
    return uri.getHost() + ":" + uri.getPort();
  }

  void begin() {
    tap.listens = true;
    listening.dispatch(CommandType.MONITOR, new StatusOutput<>(StringCodec.UTF8));
  }

  /** Sends an ECHO, which appears in the output after all earlier commands. */
  void mark(String text) {
    marking.echo(text);
  }

  @Override
  public void close() {
    client.shutdown(Duration.ZERO, SHUTDOWN);
  }

  /** Provides the monitors' shared threads, and installs the handler on their connections. */
  static final class Taps implements NettyCustomizer, AutoCloseable {
    private static final int THREADS = 2;

    private final ReentrantLock lock = new ReentrantLock();
    private final ClientResources resources =
        ClientResources.builder()
            .ioThreadPoolSize(THREADS)
            .computationThreadPoolSize(THREADS)
            .nettyCustomizer(this)
            .build();
    private volatile @Nullable Tap next;

    private RedisCommands<String, String> connect(RedisClient client, Tap tap) {
      lock.lock();
      try {
        next = tap;
        return client.connect().sync();
      } finally {
        next = null;
        lock.unlock();
      }
    }

    @Override
    public void close() {
      resources
          .shutdown(0, SHUTDOWN.toMillis(), TimeUnit.MILLISECONDS)
          .awaitUninterruptibly(CONNECT_MAX.toMillis());
    }

    @Override
    public void afterChannelInitialized(Channel channel) {
      Tap tap = next;
      if (tap != null) {
        // At this point in the pipeline, TLS data is already decrypted.
        String under = channel.pipeline().context(CommandHandler.class).name();
        channel.pipeline().addBefore(under, "tap", tap);
      }
    }
  }

  /** Passes the reply to MONITOR on to Lettuce, and intercepts all later lines. */
  private static final class Tap extends ChannelInboundHandlerAdapter {
    private final Consumer<String> lines;
    private final Runnable end;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private boolean replied;
    volatile boolean listens;

    Tap(Consumer<String> lines, Runnable end) {
      this.lines = lines;
      this.end = end;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (!listens || !(message instanceof ByteBuf bytes)) {
        context.fireChannelRead(message);
        return;
      }
      try {
        while (bytes.isReadable()) {
          byte next = bytes.readByte();
          line.write(next);
          if (next == '\n') {
            take(context);
          }
        }
      } finally {
        bytes.release();
      }
    }

    private void take(ChannelHandlerContext context) {
      byte[] taken = line.toByteArray();
      line.reset();
      if (replied) {
        lines.accept(new String(taken, 1, taken.length - 1, UTF_8).stripTrailing());
      } else {
        replied = true;
        context.fireChannelRead(Unpooled.wrappedBuffer(taken));
        context.fireChannelReadComplete();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      end.run();
      context.fireChannelInactive();
    }
  }
}
