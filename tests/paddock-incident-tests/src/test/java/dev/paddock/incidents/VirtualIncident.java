/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.redis.internal.store.RedlockLeaseStore;
import dev.paddock.redis.internal.store.RedlockNode;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RequestFate;
import dev.paddock.testkit.VirtualEnvironment;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/** Counts the traffic of one plain Java operation during a one-minute fault, in virtual time. */
final class VirtualIncident {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration SLOW = Duration.ofMillis(1_500);
  private static final StoreOptions DEFAULTS =
      new StoreOptions(Duration.ofSeconds(10), Duration.ofSeconds(1));

  private final VirtualEnvironment env = new VirtualEnvironment(1);
  private final List<InMemoryRedis> servers = new ArrayList<>();
  private boolean denied;
  private long commands;

  static Traffic run(Fault fault, String operation) {
    return new VirtualIncident().measure(fault, operation);
  }

  private Traffic measure(Fault fault, String operation) {
    Runnable start = prepare(operation);
    start.run();
    env.advance(MINUTE.multipliedBy(10));
    long idle = commandsIn(MINUTE);

    set(fault, true);
    commands = 0;
    start.run();
    env.advance(MINUTE);
    long during = commands;
    set(fault, false);
    env.advance(MINUTE);
    Traffic traffic = new Traffic(during, commands);

    // Redlock checks its servers at random intervals, even when it is idle.
    assertThat(commandsIn(MINUTE))
        .as("commands long after the fault")
        .isLessThanOrEqualTo(2 * idle);
    return traffic;
  }

  private long commandsIn(Duration time) {
    commands = 0;
    env.advance(time);
    return commands;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // Only the traffic matters.
  private Runnable prepare(String operation) {
    if (operation.endsWith("lock")) {
      LeaseStore store =
          operation.equals("redlock")
              ? openRedlock()
              : await(RedisLeaseStore.openAsync(connect(newServer()), env, DEFAULTS));
      LeaseLock lock =
          LeaseLock.newBuilder().environment(env).store((clock, options) -> store).build();
      return () ->
          lock.tryAcquireAsync("job", LeaseOptions.defaults())
              .thenAccept(lease -> lease.ifPresent(Lease::releaseAsync));
    }
    Cache<String, String> cache =
        Paddock.newBuilder()
            .environment(env)
            .closeOnShutdown(false)
            .store((clock, options) ->
                await(RedisFillStore.openAsync(connect(newServer()), clock, options)))
            .build()
            .<String, String>cache("books", Codecs.string())
            .tagLag(Duration.ofSeconds(1))
            .build();
    return switch (operation) {
      case "miss" -> () -> cache.getAsync("1", key -> "new");
      case "put" -> () -> cache.putAsync("1", "new");
      case "eviction" -> () -> cache.invalidateAsync("1");
      case "clear" -> cache::clearAsync;
      default -> throw new IllegalArgumentException(operation);
    };
  }

  private LeaseStore openRedlock() {
    IntStream.range(0, 3).forEach(each -> newServer());
    await(
        RedlockLeaseStore.bootstrapAsync(
            nodes(), MINUTE, RedlockBootstrap.NEW_SERVERS, env, DEFAULTS));
    return await(RedlockLeaseStore.openAsync(nodes(), MINUTE, env, DEFAULTS));
  }

  private List<RedlockNode> nodes() {
    return servers.stream()
        .map(each -> new RedlockNode("server-" + servers.indexOf(each), connect(each)))
        .toList();
  }

  private InMemoryRedis newServer() {
    InMemoryRedis server = new InMemoryRedis(env);
    servers.add(server);
    return server;
  }

  /**
   * Opens a connection that counts its commands and simulates ACLs, which the in-memory Redis
   * lacks.
   */
  private RedisTransport connect(InMemoryRedis server) {
    RedisTransport connection = server.connect("client", env);
    return (RedisTransport)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RedisTransport.class},
            (proxy, method, arguments) -> {
              if (method.getReturnType() == CompletionStage.class) {
                commands++;
                if (denied) {
                  return CompletableFuture.failedFuture(
                      new RedisReplyException("NOPERM No permissions to access a key"));
                }
              }
              return method.invoke(connection, arguments);
            });
  }

  private void set(Fault fault, boolean on) {
    for (InMemoryRedis server : servers) {
      switch (fault) {
        case FROZEN -> server.command("CLIENT", "PAUSE", on ? MINUTE.toMillis() : 0);
        case DOWN ->
            server.setInterceptor(any -> on ? RequestFate.NOT_SENT : RequestFate.DELIVERED);
        case READ_ONLY -> server.setReadOnly(on);
        case FULL -> server.setOutOfMemory(on);
        case DENIED -> denied = on;
        case SLOW ->
            server.setInterceptor(
                any -> RequestFate.DELIVERED.delayed(on ? SLOW : Duration.ZERO, Duration.ZERO));
        default -> throw new IllegalArgumentException(fault + " needs a real server");
      }
    }
  }

  private <T> T await(CompletionStage<T> stage) {
    return env.await(stage, MINUTE);
  }
}
