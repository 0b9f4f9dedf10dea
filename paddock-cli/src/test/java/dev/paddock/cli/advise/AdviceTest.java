/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.CacheEvent;
import dev.paddock.Codecs;
import dev.paddock.Loader;
import dev.paddock.Paddock;
import dev.paddock.testkit.InMemoryPaddock;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the advisor's predictions with a simulation of random requests for one key. */
final class AdviceTest {
  private static Workload workload(double rate, double p50, double p99, double ttl, int processes) {
    return new Workload(rate, p50, p99, ttl, processes, 5, 0, 1, 2);
  }

  /** Sends requests with Poisson-distributed arrivals, each from a randomly chosen process. */
  private static void ask(
      VirtualEnvironment env, double rate, int processes, Duration time, IntConsumer request) {
    SplittableRandom random = new SplittableRandom(env.seed());
    double end = time.toMillis();
    double at = 0;
    while (at < end) {
      double pause = -Math.log(1 - random.nextDouble()) * 1_000 / rate;
      at += pause;
      env.advance(Duration.ofNanos((long) (pause * 1_000_000)));
      request.accept(random.nextInt(processes));
    }
  }

  /** Simulates plain cache-aside on an in-memory Redis. */
  private static final class CacheAside {
    final InMemoryPaddock world = InMemoryPaddock.virtual(11);
    final InMemoryRedis redis = world.redis();
    final boolean[] loading;
    final boolean onePerProcess;
    final long loadMillis;
    final long ttlMillis;
    int loads;
    int expiries;
    long storedUntil = -1;

    CacheAside(Workload load, boolean onePerProcess) {
      this.loading = new boolean[load.processes()];
      this.onePerProcess = onePerProcess;
      this.loadMillis = (long) (load.p50() * 1_000);
      this.ttlMillis = (long) (load.ttl() * 1_000);
    }

    void request(int process) {
      if (redis.command("GET", "key") != null || (onePerProcess && loading[process])) {
        return;
      }
      long begun = world.environment().elapsedNanos();
      if (begun > storedUntil) {
        // This is the first miss since the key expired. Misses during its load are not new
        // expiries.
        expiries++;
        storedUntil = begun + loadMillis * 1_000_000;
      }
      loads++;
      loading[process] = true;
      world
          .environment()
          .schedule(
              () -> {
                loading[process] = false;
                redis.command("SET", "key", "value", "PX", ttlMillis, "NX");
              },
              loadMillis * 1_000_000);
    }
  }

  @ParameterizedTest
  @CsvSource({"50, 0.5, 4", "20, 0.2, 8", "200, 0.1, 3"})
  @Tag("ci")
  void predictedLoadsPerExpiry_matchASimulatedCacheAside(double rate, double load, int processes) {
    Workload workload = workload(rate, load, load, 5, processes);
    Advice advice = new Advice(workload);
    for (boolean onePerProcess : new boolean[] {false, true}) {
      CacheAside aside = new CacheAside(workload, onePerProcess);
      Duration time = Duration.ofMillis((long) (advice.expiryIntervalSeconds() * 1_000 * 300));
      ask(aside.world.environment(), rate, processes, time, aside::request);
      double expected = onePerProcess ? advice.loadsWithSingleFlight() : advice.loadsUnprotected();
      assertThat(aside.expiries).isCloseTo(300, within(5));
      // Allow four standard errors for the mean of 300 Poisson-distributed counts.
      assertThat((double) aside.loads / aside.expiries)
          .isCloseTo(expected, within(4 * Math.sqrt(expected / 300)));
      aside.world.close();
    }
  }

  /** Simulates several processes that use Paddock, in virtual time. */
  private static final class Fleet {
    final InMemoryPaddock world = InMemoryPaddock.virtual(12);
    final List<Cache<String, String>> caches = new ArrayList<>();
    final List<CacheEvent> events = new ArrayList<>();
    final List<Double> loadStarts = new ArrayList<>();
    final List<Double> waits = new ArrayList<>();
    double loadSeconds;

    Fleet(int processes, UnaryOperator<CacheBuilder<String, String>> options) {
      for (int i = 0; i < processes; i++) {
        Paddock paddock =
            Paddock.newBuilder()
                .store(InMemoryPaddock.storeOn(world.redis(), "p" + i))
                .environment(world.environment())
                .listener(events::add)
                .closeOnShutdown(false)
                .build();
        caches.add(
            options
                .apply(paddock.<String, String>cache("c", Codecs.string()).jitter(0))
                .loader(Loader.async(key -> load()))
                .build());
      }
    }

    private double now() {
      return world.environment().elapsedNanos() / 1e9;
    }

    private CompletableFuture<String> load() {
      loadStarts.add(now());
      CompletableFuture<String> loaded = new CompletableFuture<>();
      world.environment().schedule(() -> loaded.complete("value"), (long) (loadSeconds * 1e9));
      return loaded;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback records the result.
    void request(int process) {
      double began = now();
      caches
          .get(process)
          .getAsync("key")
          .whenComplete((value, error) -> {
            if (now() - began > 0.001) {
              waits.add(now() - began);
            }
          });
      world.environment().run();
    }
  }

  @Test
  @Tag("ci")
  void predictedLoadsAndWaiters_matchASimulatedPaddockCache() {
    Workload workload = workload(50, 0.5, 0.5, 5, 4);
    Advice advice = new Advice(workload);
    Fleet fleet = new Fleet(4, cache -> cache.timeToLive(Duration.ofSeconds(5)));
    fleet.loadSeconds = 0.5;
    int expiries = 200;
    ask(
        fleet.world.environment(),
        50,
        4,
        Duration.ofMillis((long) (advice.expiryIntervalSeconds() * 1_000 * expiries)),
        fleet::request);
    assertThat((double) fleet.loadStarts.size()).isCloseTo(expiries, within(4.0));
    // Subtract the caller that runs the load, which is recorded as a waiter too.
    double waiters = (double) fleet.waits.size() / fleet.loadStarts.size() - 1;
    assertThat(waiters)
        .isCloseTo(advice.waitersPerExpiry(), within(4 * Math.sqrt(25.0 / expiries)));
    double all = fleet.waits.stream().mapToDouble(Double::doubleValue).sum();
    double mean =
        (all - fleet.loadStarts.size() * 0.5) / (fleet.waits.size() - fleet.loadStarts.size());
    assertThat(mean).isCloseTo(0.25, within(0.02));
  }

  @Test
  void earlyRefreshFormulas_matchTheXFetchPaper() {
    Advice advice = new Advice(workload(100, 1, 1, 60, 2));
    assertThat(advice.beta()).isEqualTo(1);
    assertThat(advice.refreshTriggersPerExpiry(1)).isCloseTo(2.72, within(0.005));
    assertThat(advice.refreshTriggersPerExpiry(0.5)).isCloseTo(7.39, within(0.005));
    assertThat(advice.refreshTriggersPerExpiry(2)).isCloseTo(1.65, within(0.005));
    assertThat(advice.refreshLeadSeconds(1)).isCloseTo(5.18, within(0.005));
  }

  /** The time between two loads is the TTL plus the load time, minus the refresh's lead time. */
  @Tag("full")
  @ParameterizedTest
  @CsvSource({"100, 1, 60", "20, 0.5, 20", "4, 0.5, 20"})
  void predictedEarlyRefreshLeadTimeAndMissRate_matchTheSimulation(
      double rate, double load, long ttl) {
    Advice advice = new Advice(new Workload(rate, load, load, (double) ttl, 2, 5, 1, 1, 300));
    Fleet fleet = new Fleet(2, cache -> cache.timeToLive(Duration.ofSeconds(ttl)).earlyRefresh(1));
    fleet.loadSeconds = load;
    ask(
        fleet.world.environment(),
        rate,
        2,
        Duration.ofMillis((long) ((ttl + load - advice.refreshLeadSeconds(1)) * 1_000 * 150)),
        fleet::request);
    List<Double> starts = fleet.loadStarts;
    double cycle = (starts.get(starts.size() - 1) - starts.get(0)) / (starts.size() - 1);
    double late = Math.exp(-rate * advice.clampedLoadSeconds()) / rate;
    // Allow four standard errors. One cycle's standard deviation is about 1.3 load times.
    assertThat(ttl + load - cycle)
        .isCloseTo(advice.refreshLeadSeconds(1) - late, within(4 * 1.3 * load / Math.sqrt(150)));
    // A load ends after the expiry if it starts more than one TTL after the previous one.
    double lateLoads =
        IntStream.range(1, starts.size())
            .filter(i -> starts.get(i) - starts.get(i - 1) > ttl)
            .count();
    assertThat(lateLoads / (starts.size() - 1))
        .isCloseTo(
            advice.missProbability(1),
            within(
                0.01
                    + 4
                        * Math.sqrt(
                            advice.missProbability(1) * (1 - advice.missProbability(1)) / 150)));
  }

  @Test
  @Tag("ci")
  void advisedLeaseDuration_matchesTheCachesAdaptiveLeaseDuration() {
    for (double p99 : new double[] {0.1, 0.9, 3}) {
      Advice advice = new Advice(workload(10, 0.05, p99, 60, 1));
      Fleet fleet = new Fleet(1, cache -> cache.timeToLive(Duration.ofHours(1)));
      for (int i = 0; i < 100; i++) {
        fleet.loadSeconds = i % 10 == 0 ? p99 : 0.05;
        CompletableFuture<String> loaded = fleet.caches.get(0).getAsync("k" + i);
        fleet.world.environment().advance(Duration.ofMillis((long) (p99 * 1_000) + 10));
        assertThat(loaded).isCompletedWithValue("value");
      }
      Duration last =
          fleet.events.stream()
              .filter(CacheEvent.LeaseEnded.class::isInstance)
              .map(event -> ((CacheEvent.LeaseEnded) event).leaseTime())
              .reduce((one, next) -> next)
              .orElseThrow();
      assertThat(last.toMillis() / 1e3)
          .isCloseTo(advice.leaseSeconds(), within(0.02 * advice.leaseSeconds()));
      fleet.world.close();
    }
  }

  @Test
  void earlyRefreshBeta_rarelyReadKey_isRaisedUntilAtMostOnePercentOfExpiriesMiss() {
    Advice rare = new Advice(workload(5, 1, 1, 600, 2));
    assertThat(rare.missProbability(1)).isGreaterThan(0.01);
    assertThat(rare.beta()).isGreaterThan(1);
    assertThat(rare.missProbability(rare.beta())).isLessThanOrEqualTo(0.01);
    assertThat(rare.missProbability(rare.beta() - 0.5)).isGreaterThan(0.01);
  }

  @ParameterizedTest
  @CsvSource({"0.5, 0.559773595", "1, 0.219383934", "2, 0.048900511", "10, 4.15696893e-6"})
  void exponentialIntegral_matchesTabulatedValues(double x, double expected) {
    assertThat(Advice.exponentialIntegral(x)).isCloseTo(expected, within(expected * 1e-7));
  }
}
