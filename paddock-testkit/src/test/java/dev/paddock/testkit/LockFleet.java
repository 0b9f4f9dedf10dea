/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.redis.internal.store.RedlockLeaseStore;
import dev.paddock.redis.internal.store.RedlockNode;
import dev.paddock.spi.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** Processes that share locks on one in-memory Redis or on a Redlock group, in virtual time. */
final class LockFleet {
  static final Duration LONGEST = Duration.ofSeconds(20);

  enum Store {
    REDIS,
    REDLOCK
  }

  final VirtualEnvironment env = new VirtualEnvironment(5);
  final InMemoryRedlock group = new InMemoryRedlock(env, 3, LONGEST);
  private boolean bootstrapped;

  <T> T done(CompletionStage<T> stage) {
    return env.await(stage, Duration.ofMinutes(5));
  }

  LeaseLock process(Store kind) {
    return process(kind, UnaryOperator.identity());
  }

  LeaseLock process(Store kind, UnaryOperator<RedisTransport> client) {
    if (kind == Store.REDLOCK && !bootstrapped) {
      group.bootstrap(RedlockBootstrap.NEW_SERVERS);
      bootstrapped = true;
    }
    List<RedlockNode> nodes =
        group.connect(env).stream()
            .map(node -> new RedlockNode(node.address(), client.apply(node.transport())))
            .toList();
    LeaseStore store =
        kind == Store.REDLOCK
            ? done(RedlockLeaseStore.openAsync(nodes, LONGEST, env, InMemoryRedlock.options()))
            : done(
                RedisLeaseStore.openAsync(
                    nodes.get(0).transport(), env, InMemoryRedlock.options()));
    return LeaseLock.newBuilder().environment(env).store((environment, options) -> store).build();
  }

  Lease acquire(LeaseLock lock, LeaseOptions options) {
    return done(lock.tryAcquireAsync("job", options)).orElseThrow();
  }

  void intercept(RequestInterceptor interceptor) {
    group.servers().forEach(server -> server.setInterceptor(interceptor));
  }
}
