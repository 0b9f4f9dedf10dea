/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.DefaultEventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.local.LocalAddress;
import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.InetNameResolver;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class LookupsTest {
  private static final SocketAddress NAME = InetSocketAddress.createUnresolved("redis.test", 6379);

  private final EmbeddedChannel thread = new EmbeddedChannel();
  private final EventExecutor io = new DefaultEventLoop();
  private final Lookups lookups = new Lookups();
  private final List<Promise<InetAddress>> queries = new ArrayList<>();
  private final CompletableFuture<Thread> queryThread = new CompletableFuture<>();
  private boolean resolverClosed;

  /** Skips Netty's cache of one resolver for each thread, which needs a thread that can end. */
  private final class UncachedResolvers extends HeldResolvers {
    @Override
    public AddressResolver<InetSocketAddress> getResolver(EventExecutor executor) {
      return newResolver(executor);
    }
  }

  private class HeldResolvers extends AddressResolverGroup<InetSocketAddress> {
    @Override
    protected AddressResolver<InetSocketAddress> newResolver(EventExecutor executor) {
      return new InetNameResolver(executor) {
        @Override
        protected void doResolve(String host, Promise<InetAddress> result) {
          queries.add(result);
          queryThread.complete(Thread.currentThread());
        }

        @Override
        protected void doResolveAll(String host, Promise<List<InetAddress>> result) {
          throw new AssertionError("a connection needs only one address");
        }

        @Override
        public void close() {
          resolverClosed = true;
        }
      }.asAddressResolver();
    }
  }

  @AfterEach
  void endThread() {
    var _ = io.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }

  private Future<?> resolve(SocketAddress address) {
    return lookups.track(new UncachedResolvers()).getResolver(thread.eventLoop()).resolve(address);
  }

  @Test
  void close_duringALookup_failsTheAttemptButKeepsTheResolverUntilTheAnswer() throws Exception {
    Future<?> attempt = lookups.track(new HeldResolvers()).getResolver(io).resolve(NAME);
    // Wait until the thread has started the lookup.
    io.submit(() -> {}).get();

    var ended = lookups.close();

    assertThat(attempt.cause()).isInstanceOf(ClosedChannelException.class);
    assertThat(ended).isNotDone();
    assertThat(resolverClosed).isFalse();
    assertThat(queries.get(0).trySuccess(InetAddress.getLoopbackAddress())).isTrue();
    ended.get(1, TimeUnit.MINUTES);
    assertThat(resolverClosed).isTrue();
  }

  @Test
  void close_leavesAResolverOpenThatTheApplicationMayShareBetweenThreads() {
    var _ = resolve(NAME);
    assertThat(queries.get(0).trySuccess(InetAddress.getLoopbackAddress())).isTrue();

    assertThat(lookups.close()).isCompleted();
    assertThat(resolverClosed).isFalse();
  }

  @Test
  void lookup_afterTheClose_sendsNoQuery() {
    assertThat(lookups.close()).isCompleted();

    assertThat(resolve(NAME).cause()).isInstanceOf(ClosedChannelException.class);
    assertThat(queries).isEmpty();
  }

  @Test
  void lookup_thatNeverEnds_failsAndFreesItsThreadAfterTwoMinutes() {
    thread.freezeTime();
    Future<?> attempt = resolve(NAME);

    thread.advanceTimeBy(119, TimeUnit.SECONDS);
    thread.runPendingTasks();
    assertThat(attempt.isDone()).isFalse();
    thread.advanceTimeBy(1, TimeUnit.SECONDS);
    thread.runPendingTasks();

    assertThat(attempt.cause()).isInstanceOf(UnknownHostException.class);
    assertThat(lookups.close()).isCompleted();
  }

  @Test
  void lookup_requestedByAnotherThread_runsOnTheIoThread() throws Exception {
    var _ = lookups.track(new HeldResolvers()).getResolver(io).resolve(NAME);

    assertThat(io.inEventLoop(queryThread.get(1, TimeUnit.MINUTES))).isTrue();
  }

  @Test
  void addressWithoutAHostName_isPassedOnUnchanged() {
    SocketAddress socketFile = new LocalAddress("redis");

    assertThat(resolve(socketFile).getNow()).isSameAs(socketFile);
  }
}
