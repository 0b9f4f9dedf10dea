/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseLock;
import dev.paddock.redis.lettuce.LettuceClients;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.Aftermath;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.EventLoopGroup;
import io.netty.util.Timeout;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks that closing a store makes its client log no stack traces or related warnings. */
@ExtendWith(Aftermath.OfClass.class)
final class QuietClosingIT extends ClientSuite {
  private RedisServerProcess server;
  private Warnings warnings;

  @BeforeEach
  void start() {
    server = closing(RedisServerProcess.start());
    warnings = closing(new Warnings());
  }

  private void assertQuiet() {
    assertThat(warnings.lines())
        .noneMatch(line -> line.contains("RejectedExecution") || line.contains("already closed"));
  }

  private void subscribe(LeaseLock lock) {
    assertThat(lock.tryAcquire("job", LEASE)).isPresent();
    var _ = lock.tryAcquireAsync("job", LEASE.waitTime(LIMIT));
  }

  @Test
  void close_whileReconnecting_logsNoWarning() {
    List<LeaseLock> locks = Stream.generate(() -> lock(server.uri())).limit(8).toList();
    subscribe(locks.get(0));
    server.kill();
    locks.parallelStream().forEach(LeaseLock::close);
    assertQuiet();
  }

  @Test
  void close_justBeforeAConnectionAttempt_logsNoWarning() {
    Assumptions.assumeTrue(client == Client.LETTUCE, "Jedis has no event loop that could end");
    AtomicBoolean armed = new AtomicBoolean();
    CompletableFuture<Void> closed = new CompletableFuture<>();
    CompletableFuture<Thread> connector = new CompletableFuture<>();
    ClientResources resources =
        ClientResources.builder()
            .nettyCustomizer(
                new NettyCustomizer() {
                  @Override
                  public void afterBootstrapInitialized(Bootstrap bootstrap) {
                    if (armed.get()) {
                      connector.complete(Thread.currentThread());
                      closed.join();
                    }
                  }
                })
            .build();
    closing(() -> assertThat(resources.shutdown(0, 2, TimeUnit.SECONDS).get()).isTrue());
    LeaseLock lock =
        lock(
            LettuceClients.with(resources, ClientOptions.create())
                .leases(RedisURI.create(server.uri())),
            LIMIT);
    armed.set(true);
    subscribe(lock);
    Thread connecting = connector.join();
    lock.close();
    closed.complete(null);
    until(() -> !connecting.isAlive());
    assertQuiet();
  }

  @Test
  void refusedConnection_whoseHandshakeTimesOutAfterTheClientHasClosed_logsNoWarning()
      throws Exception {
    Assumptions.assumeTrue(client == Client.LETTUCE, "Jedis has no event loop that could end");
    CompletableFuture<EventLoopGroup> eventLoops = new CompletableFuture<>();
    ClientResources resources =
        ClientResources.builder()
            .nettyCustomizer(
                new NettyCustomizer() {
                  @Override
                  public void afterBootstrapInitialized(Bootstrap bootstrap) {
                    eventLoops.complete(bootstrap.config().group());
                  }
                })
            .build();
    closing(() -> assertThat(resources.shutdown(0, 2, TimeUnit.SECONDS).get()).isTrue());
    var store =
        LettuceClients.with(resources, ClientOptions.create())
            .leases(RedisURI.create(server.uri()));
    server.kill();
    assertThatThrownBy(() -> lock(store, LIMIT)).hasMessageContaining("refused");
    until(eventLoops.join()::isTerminated);

    for (Timeout pending : resources.timer().stop()) {
      pending.task().run(pending);
    }
    for (EventExecutor worker : resources.eventExecutorGroup()) {
      worker.submit(() -> {}).get();
    }
    assertQuiet();
  }

  @Test
  void close_afterTheApplicationShutItsClientDown_logsNoWarning() {
    Assumptions.assumeTrue(client == Client.LETTUCE, "Jedis does not warn about closing twice");
    RedisClient own = RedisClient.create();
    LeaseLock lock = lock(LettuceRedis.leasesUsing(own, RedisURI.create(server.uri())), LIMIT);
    subscribe(lock);
    until(() -> !List.of().equals(server.console().command("PUBSUB", "CHANNELS")));
    own.shutdown();
    lock.close();
    assertQuiet();
  }
}
