/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.jmh;

import static java.util.Objects.requireNonNull;

import dev.paddock.Cache;
import dev.paddock.CallOptions;
import dev.paddock.Codecs;
import dev.paddock.Loader;
import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceRedis;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures the cost of joining an in-flight load: {@code ./paddock benchmark --only join}. So many
 * callers share each load that its own cost, including its commands, is negligible.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class JoinBenchmark {
  private static final int CALLERS = 1000;

  /** The contender: PADDOCK, or BARE for a map of futures. */
  @Param({"PADDOCK", "BARE"})
  public String contender = "";

  @Param("redis://127.0.0.1:6379")
  public String uri = "";

  private final byte[] value = new byte[200];
  private final ConcurrentHashMap<String, CompletableFuture<byte[]>> inFlightLoads =
      new ConcurrentHashMap<>();
  private @Nullable Paddock paddock;
  private @Nullable Cache<String, byte[]> cache;
  private @Nullable CallOptions<String, byte[]> options;
  private long round;

  public JoinBenchmark() {}

  @Setup
  public void open() {
    if (contender.equals("PADDOCK")) {
      Paddock connected =
          Paddock.newBuilder()
              .store(LettuceRedis.connect(uri))
              .connectTimeout(Duration.ofMinutes(1))
              .build();
      Cache<String, byte[]> made = connected.<String, byte[]>cache("jmh", Codecs.bytes()).build();
      paddock = connected;
      cache = made;
      // Skip the initial GET, so that callers join the load and not a shared read.
      options = made.options().expectMiss();
    }
  }

  /** Makes all callers join one load, and returns the last caller's result. */
  @Benchmark
  @OperationsPerInvocation(CALLERS)
  public byte @Nullable [] join() throws InterruptedException {
    String key = "join-" + ProcessHandle.current().pid() + "-" + round++;
    return contender.equals("PADDOCK") ? joinFlight(key) : joinFuture(key);
  }

  private byte @Nullable [] joinFlight(String key) throws InterruptedException {
    Cache<String, byte[]> all = requireNonNull(cache);
    CallOptions<String, byte[]> miss = requireNonNull(options);
    CompletableFuture<byte[]> load = new CompletableFuture<>();
    CountDownLatch loading = new CountDownLatch(1);
    Loader<String, byte[]> loader =
        Loader.async(asked -> {
          loading.countDown();
          return load;
        });
    CompletableFuture<?>[] callers = new CompletableFuture<?>[CALLERS];
    CompletableFuture<byte @Nullable []> last = all.getAsync(key, loader, miss);
    loading.await();
    for (int i = 0; i < CALLERS; i++) {
      last = all.getAsync(key, loader, miss);
      callers[i] = last;
    }
    load.complete(value);
    CompletableFuture.allOf(callers).join();
    return last.join();
  }

  private byte[] joinFuture(String key) {
    CompletableFuture<byte[]> load = new CompletableFuture<>();
    inFlightLoads.put(key, load);
    CompletableFuture<?>[] callers = new CompletableFuture<?>[CALLERS];
    CompletableFuture<byte[]> last = load;
    for (int i = 0; i < CALLERS; i++) {
      last = requireNonNull(inFlightLoads.get(key)).copy();
      callers[i] = last;
    }
    inFlightLoads.remove(key);
    load.complete(value);
    CompletableFuture.allOf(callers).join();
    return last.join();
  }

  @TearDown
  public void close() {
    if (paddock != null) {
      paddock.close();
    }
  }
}
