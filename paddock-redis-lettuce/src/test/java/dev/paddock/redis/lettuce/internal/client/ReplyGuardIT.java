/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.paddock.redis.lettuce.internal.ReplyGuards;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;
import io.lettuce.core.cluster.api.reactive.RedisClusterReactiveCommands;
import io.lettuce.core.event.command.CommandListener;
import io.lettuce.core.protocol.CommandHandler;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an application's client whose memory runs out. */
@Tag("ci")
@ParameterizedClass
@EnumSource
final class ReplyGuardIT {
  enum Deployment {
    SERVER,
    TLS,
    CLUSTER
  }

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int INCREMENTS = 20;

  @TempDir private static Path folder;
  private static AutoCloseable servers;
  private static RedisConsole console;
  private static RedisURI uri;

  @Parameter private Deployment deployment;

  private final String slot = "{" + UUID.randomUUID() + "}";
  private final ScarceMemory memory = new ScarceMemory();
  private final Deque<Channel> channels = new ConcurrentLinkedDeque<>();

  @AutoClose("shutdown")
  private final ClientResources resources =
      ClientResources.builder()
          .nettyCustomizer(
              new NettyCustomizer() {
                @Override
                public void afterBootstrapInitialized(Bootstrap bootstrap) {
                  memory.afterBootstrapInitialized(bootstrap);
                }

                @Override
                public void afterChannelInitialized(Channel channel) {
                  channels.add(channel);
                }
              })
          .build();

  private AbstractRedisClient client;
  private StatefulConnection<String, String> connection;
  private RedisClusterAsyncCommands<String, String> redis;
  private RedisClusterReactiveCommands<String, String> reactive;

  @BeforeParameterizedClassInvocation
  static void startServers(Deployment deployment) throws IOException {
    servers = () -> {};
    if (deployment == Deployment.CLUSTER) {
      RedisClusterProcess cluster = RedisClusterProcess.start();
      servers = cluster;
      console = cluster.console();
      uri = RedisURI.create(cluster.masters().get(0).uri());
    } else if (deployment == Deployment.TLS) {
      startTlsServer();
    } else {
      RedisServerProcess server = RedisServerProcess.start();
      servers = server;
      console = server.console();
      uri = RedisURI.create(server.uri());
    }
  }

  private static void startTlsServer() throws IOException {
    TlsServer server = TlsServer.start(folder);
    servers = server.process();
    console = server.process().console();
    uri = RedisURI.create("rediss://127.0.0.1:" + server.tlsPort());
    uri.setVerifyPeer(false);
  }

  @AfterParameterizedClassInvocation
  static void stopServers() throws Exception {
    servers.close();
  }

  @AfterEach
  void closeClient() {
    client.shutdown(0, 2, SECONDS);
  }

  private void createClient() {
    client =
        deployment == Deployment.CLUSTER
            ? RedisClusterClient.create(resources, uri)
            : RedisClient.create(resources, uri);
  }

  /** Connects to the server of this test's keys. The last of the channels is that connection's. */
  @SuppressWarnings("deprecation") // Deprecated in Lettuce 7.9, but 6.6 lacks the replacement.
  private void connect() {
    if (client instanceof RedisClusterClient cluster) {
      var opened = cluster.connect();
      connection = opened;
      redis = opened.async();
      reactive = opened.reactive();
    } else {
      var opened = ((RedisClient) client).connect();
      connection = opened;
      redis = opened.async();
      reactive = opened.reactive();
    }
    console.command("SET", slot + "small", "small");
    console.command("SETRANGE", slot + "huge", 2 * ScarceMemory.LIMIT_BYTES, "x");
    assertOwnReply(redis.get(slot + "small"));
  }

  private void connectGuarded() {
    createClient();
    ReplyGuards.install(client);
    connect();
  }

  private static void assertOwnReply(Future<String> small) {
    assertThat(small).succeedsWithin(TIMEOUT).isEqualTo("small");
  }

  private static void assertFails(Future<?> command) {
    assertThat(command).failsWithin(TIMEOUT).withThrowableOfType(ExecutionException.class);
  }

  /** Runs a step while the connection's thread can read no reply. */
  private void beforeAnyReply(Runnable step) {
    assertThat(channels.getLast().eventLoop().submit(step)).succeedsWithin(TIMEOUT);
  }

  /** Sends a read, increments and a small read in one write, which Redis runs before it replies. */
  private void assertBatchLosesItsRepliesButRunsOnce(String firstKey, Runnable afterSending) {
    connection.setAutoFlushCommands(false);
    Future<String> first = redis.get(slot + firstKey);
    List<? extends Future<Long>> increments =
        Stream.concat(
                Stream.generate(() -> redis.incr(slot + "count").toCompletableFuture())
                    .limit(INCREMENTS / 2),
                Stream.generate(() -> reactive.incr(slot + "count").toFuture())
                    .limit(INCREMENTS / 2))
            .toList();
    Future<String> last = redis.get(slot + "small");
    beforeAnyReply(() -> {
      connection.flushCommands();
      connection.setAutoFlushCommands(true);
      afterSending.run();
    });

    assertFails(first);
    assertOwnReply(last);
    increments.forEach(ReplyGuardIT::assertFails);
    assertThat(redis.incrby(slot + "count", 0).toCompletableFuture())
        .succeedsWithin(TIMEOUT)
        .isEqualTo((long) INCREMENTS);
  }

  @ParameterizedTest(name = "with a command listener: {0}")
  @ValueSource(booleans = {false, true})
  void replyThatExceedsTheMemory_shiftsNoReplyAndRepeatsNoWrite(boolean listens) {
    createClient();
    ReplyGuards.install(client);
    if (listens) {
      client.addListener(new CommandListener() {});
    }
    connect();

    assertBatchLosesItsRepliesButRunsOnce("huge", () -> {});
  }

  @Test
  void noMemoryToReadTheSocket_repeatsNoWrite() {
    connectGuarded();

    assertBatchLosesItsRepliesButRunsOnce("small", memory::failNextAllocation);
  }

  @Test
  void batchThatIsStillBeingWritten_isNotRepeated() {
    connectGuarded();
    assumeFalse(
        RedisClient.class.getPackage().getImplementationVersion().startsWith("6.1."),
        "this Lettuce reveals a command only once it is written in full");
    var pipeline = channels.getLast().pipeline();
    pipeline.addBefore(
        pipeline.context(CommandHandler.class).name(),
        null,
        new ChannelOutboundHandlerAdapter() {
          @Override
          public void write(ChannelHandlerContext context, Object batch, ChannelPromise written) {
            var _ = context.write(batch);
            var _ =
                context
                    .channel()
                    .closeFuture()
                    .addListener(closed -> written.tryFailure(new ClosedChannelException()));
          }
        });

    assertBatchLosesItsRepliesButRunsOnce("huge", () -> {});
  }

  @Test
  void connectionThatWasOpenBefore_isGuardedToo_andSoAreItsSuccessors() {
    createClient();
    connect();
    ReplyGuards.install(client);

    for (int loss = 0; loss < 3; loss++) {
      assertFails(redis.get(slot + "huge"));
      assertOwnReply(redis.get(slot + "small"));
    }
  }

  @Test
  void repliesThatTakeManyReads_closeNoConnection() {
    connectGuarded();
    Channel channel = channels.getLast();
    // All replies together fit, because Lettuce may keep what it has read in its buffer.
    String large = "x".repeat(ScarceMemory.LIMIT_BYTES / 8);
    console.command("SET", slot + "large", large);

    List<? extends Future<String>> replies =
        Stream.generate(() -> redis.get(slot + "large")).limit(6).toList();

    replies.forEach(reply -> assertThat(reply).succeedsWithin(TIMEOUT).isEqualTo(large));
    assertThat(channel.isActive()).isTrue();
  }
}
