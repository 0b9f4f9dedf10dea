/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.util.Objects.requireNonNull;

import dev.paddock.Paddock;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.internal.SkewedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Paddock} on an in-memory Redis, for unit tests of code that uses caches. It runs the
 * real engine and Lua scripts without a server.
 *
 * <pre>{@code
 * try (InMemoryPaddock fleet = InMemoryPaddock.virtual(1)) {
 *   Cache<Long, String> titles = fleet.paddock().cache("titles", Codecs.string()).build();
 *   fleet.call(() -> titles.get(42L, id -> "old"));
 *
 *   fleet.environment().advance(Duration.ofMinutes(6)); // past the default TTL
 *
 *   String title = fleet.call(() -> titles.get(42L, id -> "new")); // "new"
 * }
 * }</pre>
 *
 * <p>With {@link #create()}, it runs in real time, and you call caches as in production. With
 * {@link #virtual}, time passes only when the test advances the {@link #environment()}. You must
 * then wrap blocking calls in {@link #call}, and drive asynchronous ones with {@link
 * VirtualEnvironment#run()}.
 *
 * <p>This class is thread-safe, within the limits of {@link VirtualEnvironment}. Closing it closes
 * every {@code Paddock} that it created.
 *
 * @since 0.1.0
 */
public final class InMemoryPaddock implements AutoCloseable {
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration CLOSE_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(30);

  private final @Nullable VirtualEnvironment virtualEnvironment;
  private final Environment serverEnvironment;
  private final InMemoryRedis redis;
  private final AtomicInteger processCount = new AtomicInteger();
  private final List<Paddock> instances = new CopyOnWriteArrayList<>();
  private final Paddock paddock;

  private InMemoryPaddock(Environment serverEnvironment) {
    this.virtualEnvironment =
        serverEnvironment instanceof VirtualEnvironment virtual ? virtual : null;
    this.serverEnvironment = serverEnvironment;
    this.redis = new InMemoryRedis(serverEnvironment);
    this.paddock = newProcess();
  }

  /**
   * Creates an instance with an empty store that runs in real time. The command timeout is 30
   * seconds, so that a slow machine does not fail tests.
   */
  public static InMemoryPaddock create() {
    return new InMemoryPaddock(RealTimeEnvironment.create());
  }

  /**
   * Creates an instance with an empty store that runs in virtual time.
   *
   * @param seed the seed for all random choices, such as TTL jitter
   */
  public static InMemoryPaddock virtual(long seed) {
    return new InMemoryPaddock(new VirtualEnvironment(seed));
  }

  /**
   * Returns a factory that opens stores on an in-memory server, each with its own connection.
   *
   * @param client a name for the connections; see {@link InMemoryRedis#connect}
   * @return a factory for {@link Paddock.Builder#store(StoreFactory)}
   */
  public static StoreFactory storeOn(InMemoryRedis redis, String client) {
    requireNonNull(redis, "redis");
    requireNonNull(client, "client");
    return (environment, options) -> open(redis, client, environment, options);
  }

  private static FillStore open(
      InMemoryRedis redis, String client, Environment environment, StoreOptions options) {
    Environment clock =
        environment instanceof SkewedEnvironment skewed ? skewed.base() : environment;
    if (clock instanceof VirtualEnvironment virtual) {
      // Use await(), which runs the virtual tasks. A blocking open would wait for them forever.
      return virtual.await(
          RedisFillStore.openAsync(redis.connect(client, environment), environment, options),
          options.connectTimeout());
    }
    return RedisFillStore.open(redis.connect(client, environment), environment, options);
  }

  /** Returns the {@code Paddock} under test, which is the same instance on every call. */
  public Paddock paddock() {
    return paddock;
  }

  /**
   * Opens another {@code Paddock} on the same store, to simulate another process. It is closed with
   * this object.
   */
  public Paddock newProcess() {
    String client = "process-" + processCount.incrementAndGet();
    Paddock.Builder builder =
        Paddock.newBuilder().store(storeOn(redis, client)).closeOnShutdown(false);
    Paddock another =
        virtualEnvironment == null
            ? builder.commandTimeout(COMMAND_TIMEOUT).build()
            : builder.environment(virtualEnvironment).build();
    instances.add(another);
    return another;
  }

  /** Returns the in-memory server, for inspecting keys or injecting faults. */
  public InMemoryRedis redis() {
    return redis;
  }

  /**
   * Returns the virtual environment, for advancing time.
   *
   * @throws IllegalStateException if this instance runs in real time
   */
  public VirtualEnvironment environment() {
    if (virtualEnvironment == null) {
      throw new IllegalStateException("this instance runs in real time; use virtual(seed)");
    }
    return virtualEnvironment;
  }

  /**
   * Runs a blocking cache call and returns its result. In real time, {@code body} runs directly.
   *
   * <p>In virtual time, the body runs on another thread while this thread runs the tasks of the
   * {@link #environment()}. The clock does not advance, so a call that waits for a timeout cannot
   * finish.
   *
   * @throws Exception if the body throws it
   * @throws AssertionError in virtual time, if the body has not returned after 30 seconds of real
   *     time
   */
  public <T extends @Nullable Object> T call(Callable<T> body) throws Exception {
    if (virtualEnvironment == null) {
      return body.call();
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    Thread caller =
        new Thread(
            () -> {
              try {
                result.complete(body.call());
              } catch (Throwable e) {
                result.completeExceptionally(e);
              }
            },
            "paddock-caller");
    caller.setDaemon(true);
    caller.start();
    virtualEnvironment.pumpUntil(result::isDone, CALL_TIMEOUT);
    try {
      return result.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Exception cause) {
        throw cause;
      }
      if (e.getCause() instanceof Error cause) {
        throw cause;
      }
      throw e;
    }
  }

  /** Closes every {@code Paddock} that this object created. Calling it again has no effect. */
  @Override
  public void close() {
    for (Paddock each : instances) {
      if (virtualEnvironment == null) {
        each.close();
      } else {
        try {
          virtualEnvironment.await(each.closeAsync(), CLOSE_TIMEOUT);
        } catch (CompletionException e) {
          throw new IllegalStateException("closing failed", e.getCause());
        }
      }
    }
    redis.close();
    serverEnvironment.close();
  }
}
