/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.spi.Environment;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.RealTimeWaits;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link FillStoreHarness} for a real server or cluster, in real time.
 *
 * <p>It does not start or stop servers, so a whole test class can share one. Each new harness
 * deletes all keys and resets the server settings that the tests change. It is not thread-safe.
 */
public final class RedisServerHarness implements FillStoreHarness {
  private final RedisConsole console;
  private final boolean supportsReplicaOf;
  private final Function<Environment, FillStore> storeFactory;
  private final RealTimeEnvironment environment = RealTimeEnvironment.create();

  /**
   * Creates a harness, and flushes and resets the server.
   *
   * @param server a server that nothing else uses during the test
   * @param opener opens the store under test
   */
  public RedisServerHarness(RedisServerProcess server, Function<Environment, FillStore> opener) {
    this(server.console(), true, opener);
    console.command("REPLICAOF", "NO", "ONE");
  }

  /**
   * Creates a harness, and flushes and resets the cluster.
   *
   * @param cluster a cluster that nothing else uses during the test
   * @param opener opens the store under test
   */
  public RedisServerHarness(RedisClusterProcess cluster, Function<Environment, FillStore> opener) {
    this(cluster.console(), false, opener);
  }

  private RedisServerHarness(
      RedisConsole console,
      boolean supportsReplicaOf,
      Function<Environment, FillStore> storeFactory) {
    this.console = console;
    this.supportsReplicaOf = supportsReplicaOf;
    this.storeFactory = requireNonNull(storeFactory, "opener");
    console.command("CONFIG", "SET", "maxmemory", "0");
    console.command("ACL", "SETUSER", "default", "allchannels");
    console.command("FLUSHALL");
  }

  @Override
  public Environment environment() {
    return environment;
  }

  @Override
  public FillStore open(Environment clientEnvironment) {
    return storeFactory.apply(clientEnvironment);
  }

  @Override
  public RedisConsole console() {
    return console;
  }

  @Override
  public boolean hasReplicaOf() {
    return supportsReplicaOf;
  }

  @Override
  public void passTime(Duration atLeast) {
    long end = readServerMicros() + TimeUnit.NANOSECONDS.toMicros(atLeast.toNanos());
    awaitUntil("the server's clock to reach " + end, () -> readServerMicros() >= end);
  }

  private long readServerMicros() {
    List<?> time = (List<?>) requireNonNull(console.command("TIME"), "TIME");
    return parseNumber(time.get(0)) * 1_000_000 + parseNumber(time.get(1));
  }

  private static long parseNumber(@Nullable Object digits) {
    byte[] bytes = (byte[]) requireNonNull(digits, "digits");
    return Long.parseLong(new String(bytes, US_ASCII));
  }

  @Override
  public <T extends @Nullable Object> T await(CompletionStage<T> stage) {
    return RealTimeWaits.await(stage);
  }

  @Override
  public void awaitUntil(String what, BooleanSupplier condition) {
    RealTimeWaits.awaitUntil(what, condition);
  }

  /** Stops this harness's threads. The server keeps running. */
  @Override
  public void close() {
    environment.close();
  }
}
