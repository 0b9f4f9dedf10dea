/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.netty.resolver.AbstractAddressResolver;
import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Tracks the DNS lookups that run on one client's I/O threads. Thread-safe. */
@SuppressWarnings("FutureReturnValueIgnored") // Outcomes go to the connection attempt's promise.
final class Lookups {
  /**
   * Longer than Netty's 16 queries of five seconds. A lookup that outlasts this has joined one
   * whose thread the application ended, and will never end.
   */
  private static final long MAX_LOOKUP_MINUTES = 2;

  /** The running lookups, by the promise of the connection attempt that waits for each. */
  private final Map<Promise<?>, CompletableFuture<?>> running = new ConcurrentHashMap<>();

  /** The shared group keeps one resolver, with a socket, for each thread. */
  private final Set<AddressResolver<?>> usedResolvers = ConcurrentHashMap.newKeySet();

  private volatile boolean closed;

  /** Returns resolvers for one connection, which pass its lookups on to the shared ones. */
  <A extends SocketAddress> AddressResolverGroup<?> track(AddressResolverGroup<A> shared) {
    return new AddressResolverGroup<A>() {
      // Skips Netty's cache, which would keep each connection's resolver until its thread ends.
      @Override
      public AddressResolver<A> getResolver(EventExecutor thread) {
        return newResolver(thread);
      }

      @Override
      protected AddressResolver<A> newResolver(EventExecutor thread) {
        return new TrackingResolver<>(thread, shared);
      }
    };
  }

  /**
   * Fails the connection attempts that wait for an address, and all later ones. Completes when the
   * lookups themselves have ended and the resolvers are closed.
   */
  CompletableFuture<?> close() {
    closed = true;
    running.keySet().forEach(attempt -> attempt.tryFailure(new ClosedChannelException()));
    return CompletableFuture.allOf(running.values().toArray(CompletableFuture<?>[]::new))
        .thenRun(() -> usedResolvers.forEach(AddressResolver::close));
  }

  /** A group that replaces Netty's cache may give the application's threads the same resolver. */
  private static boolean hasResolverPerThread(AddressResolverGroup<?> group) {
    try {
      return group.getClass().getMethod("getResolver", EventExecutor.class).getDeclaringClass()
          == AddressResolverGroup.class;
    } catch (NoSuchMethodException hiddenInANativeImage) {
      return group.getClass().getName().startsWith("io.netty.");
    }
  }

  private final class TrackingResolver<A extends SocketAddress> extends AbstractAddressResolver<A> {
    private final AddressResolverGroup<A> shared;

    @SuppressWarnings("unchecked") // Accepts any address, and leaves the check to the shared one.
    TrackingResolver(EventExecutor thread, AddressResolverGroup<A> shared) {
      super(thread, (Class<A>) SocketAddress.class);
      this.shared = shared;
    }

    @Override
    protected boolean doIsResolved(A address) {
      return false;
    }

    @Override
    protected void doResolve(A address, Promise<A> result) {
      lookUp(
          result,
          resolver ->
              resolver.isSupported(address) && !resolver.isResolved(address)
                  ? resolver.resolve(address)
                  : executor().newSucceededFuture(address));
    }

    @Override
    protected void doResolveAll(A address, Promise<List<A>> result) {
      lookUp(result, resolver -> resolver.resolveAll(address));
    }

    private <T> void lookUp(Promise<T> result, Function<AddressResolver<A>, Future<T>> query) {
      if (!executor().inEventLoop()) {
        // Netty sometimes resolves on the caller's thread, which the JDK's resolver would block.
        executor().execute(() -> lookUp(result, query));
        return;
      }
      CompletableFuture<T> lookup = new CompletableFuture<>();
      Future<?> limit =
          executor()
              .schedule(
                  () ->
                      lookup.completeExceptionally(
                          new UnknownHostException("DNS lookup timed out")),
                  MAX_LOOKUP_MINUTES,
                  MINUTES);
      // Register before start() reads the flag, so that close() cannot miss this lookup.
      running.put(
          result,
          lookup.handle((address, failure) -> {
            limit.cancel(false);
            running.remove(result);
            return failure == null ? result.trySuccess(address) : result.tryFailure(failure);
          }));
      Future<T> answer = start(query);
      answer.addListener(done -> {
        if (answer.isSuccess()) {
          lookup.complete(answer.getNow());
        } else {
          lookup.completeExceptionally(answer.cause());
        }
      });
    }

    private <T> Future<T> start(Function<AddressResolver<A>, Future<T>> query) {
      if (closed) {
        return executor().newFailedFuture(new ClosedChannelException());
      }
      try {
        AddressResolver<A> resolver = shared.getResolver(executor());
        if (hasResolverPerThread(shared)) {
          usedResolvers.add(resolver);
        }
        return query.apply(resolver);
      } catch (RuntimeException | LinkageError e) {
        return executor().newFailedFuture(e);
      }
    }
  }
}
