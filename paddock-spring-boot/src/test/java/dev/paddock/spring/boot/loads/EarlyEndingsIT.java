/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.CacheAside;
import dev.paddock.CacheEvent;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockCustomizer;
import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.testkit.RedisServerProcess;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import reactor.core.publisher.Mono;

/**
 * Ends a call in every possible way, such as by a failure or a cancellation, while other callers on
 * two instances make the same call. The seed decides the order of each round's steps and the pauses
 * between them. The checks hold for any timing.
 */
@Tag("ci")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class EarlyEndingsIT {
  private static final long SEED = Long.getLong("paddock.endings.seed", 1);
  private static final Duration TTL = Duration.ofMinutes(10);

  /** The result that the methods of {@link Library} exclude with {@code unless}. */
  private static final String VETOED = "draft";

  private enum Shape {
    PLAIN,
    SYNC,
    ASIDE,
    FUTURE,
    MONO,
    SYNC_MONO,
    FLUX,
    LEASED,
    LEASED_FUTURE,
    LEASED_MONO;

    boolean isCached() {
      return compareTo(LEASED) < 0;
    }
  }

  private enum Ending {
    VALUE,
    EXCEPTION,
    VETO,
    /** The call is cancelled or interrupted, but its query keeps running, as a JDBC query does. */
    LEAVES,
    /** The call is cancelled or interrupted, and an interrupt makes its query fail. */
    LEAVES_AND_STOPS
  }

  private enum Write {
    NONE,
    EVICTION,
    PUT
  }

  private record Call(CompletableFuture<String> result, Runnable endEarly) {
    static Call async(CompletableFuture<String> result) {
      return new Call(result, () -> result.cancel(true));
    }

    static Call blocking(Supplier<String> method) {
      CompletableFuture<Thread> thread = new CompletableFuture<>();
      CompletableFuture<String> result =
          later(() -> {
            thread.complete(Thread.currentThread());
            return method.get();
          });
      return new Call(result, thread.join()::interrupt);
    }
  }

  static class Jobs {
    @Leased(value = "job", key = "#p0", waitTime = "1m", leaseTime = "1m")
    public String run(String id, Query query) {
      return query.get();
    }

    @Leased(value = "job", key = "#p0", waitTime = "1m", leaseTime = "1m")
    public CompletableFuture<String> future(String id, Query query) {
      return later(query);
    }

    @Leased(value = "job", key = "#p0", waitTime = "1m", leaseTime = "1m")
    public Mono<String> mono(String id, Mono<String> body) {
      return body;
    }
  }

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final List<Instance> fleet = new ArrayList<>();
  private final List<CacheEvent> storeFailures = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    fleet.forEach(Instance::close);
    redis.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anyEnding_leavesNothingHeld_undoesNoWrite_andFailsNoBystander(boolean limited) {
    runAllRounds(CacheKind.LETTUCE, limited);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("full")
  void anyEnding_inPaddocksOwnCaches_keepsTheSameGuarantees(boolean limited) {
    runAllRounds(CacheKind.OWN_MANAGER, limited);
  }

  private void runAllRounds(CacheKind kind, boolean limited) {
    fleet.add(start(kind, limited));
    fleet.add(start(kind, limited));
    Random random = new Random(SEED * 31 + (kind.name() + limited).hashCode());
    for (Shape shape : Shape.values()) {
      for (Ending ending : Ending.values()) {
        Write change = random.nextInt(3) == 0 ? Write.PUT : Write.EVICTION;
        for (Write write : shape.isCached() ? List.of(Write.NONE, change) : List.of(Write.NONE)) {
          Round round = new Round(shape, ending, write, random);
          try {
            round.run();
            round.check(limited);
          } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(round.id + " with -Dpaddock.endings.seed=" + SEED, e);
          }
        }
      }
    }
    // An instance keeps unused permits for a second, so the rounds could check only the permits in
    // use. Now wait until the unused ones have been returned too.
    awaitNone(() -> heldInRedis(redis).stream());
  }

  private static void awaitNone(Supplier<Stream<?>> leftovers) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(2))
        .atMost(Duration.ofSeconds(25))
        .untilAsserted(() -> assertThat(leftovers.get()).isEmpty());
  }

  private Instance start(CacheKind kind, boolean limited) {
    PaddockCustomizer listener =
        builder ->
            builder.listener(event -> {
              if (event instanceof CacheEvent.StoreFailed) {
                storeFailures.add(event);
              }
            });
    Instance app =
        kind.start(
            redis.port(),
            context -> {
              context.register(Jobs.class);
              context.registerBean(PaddockCustomizer.class, () -> listener);
              if (limited) {
                TestPropertyValues.of(
                        "paddock.load-limits.db.permits=1",
                        "paddock.load-limits.db.lease-time=1m",
                        "paddock.defaults.load-limit=db")
                    .applyTo(context);
              }
            });
    // On a slow machine, a load may be held long enough for a hedge while another call connects.
    return app.allowHedges();
  }

  /** Returns the Redis keys of all leases, permits and locks that are held or waited for. */
  static List<String> heldInRedis(RedisServerProcess redis) {
    String script =
        """
        local held = redis.call('KEYS', 'pdk:lease:{*}:*')
        for keys, pattern in pairs({
            ['pdk:{*'] = '^%x+ ', ['pdk:adopted:{*'] = '^%x+ ', ['pdk:limit:*'] = '\\n.'}) do
          for _, key in ipairs(redis.call('KEYS', keys)) do
            if string.find(redis.call('GET', key) or '', pattern) then held[#held + 1] = key end
          end
        end
        return held
        """;
    return ((List<?>) redis.console().command("EVAL", script, 0))
        .stream().map(key -> new String((byte[]) key, StandardCharsets.UTF_8)).toList();
  }

  private final class Round {
    final String id;
    private final Shape shape;
    private final Ending ending;
    private final Write write;
    private final Random random;
    private final Semaphore queryMayEnd = new Semaphore(0);
    private final AtomicInteger runningQueries = new AtomicInteger();
    private final AtomicInteger mostQueries = new AtomicInteger();
    private final CompletableFuture<Boolean> queryStarted = new CompletableFuture<>();
    private final List<Call> bystanders = new ArrayList<>();
    private volatile String row = "old";

    Round(Shape shape, Ending ending, Write write, Random random) {
      this.id = shape + "-" + ending + "-" + write;
      this.shape = shape;
      this.ending = ending;
      this.write = write;
      this.random = random;
    }

    void run() {
      Call subject = call(fleet.get(0), this::heldQuery);
      List<Runnable> steps = new ArrayList<>(List.of(this::write));
      fleet.forEach(app -> steps.add(() -> bystanders.add(call(app, () -> row))));
      if (ending == Ending.LEAVES || ending == Ending.LEAVES_AND_STOPS) {
        steps.add(subject.endEarly);
      }
      // Half of the rounds take all steps while the query runs. In the others, the steps can come
      // at any point of the call.
      boolean duringQuery = random.nextBoolean();
      if (duringQuery) {
        eventually(queryStarted::isDone);
      } else {
        steps.add(queryMayEnd::release);
      }
      Collections.shuffle(steps, random);
      for (Runnable step : steps) {
        LockSupport.parkNanos(10_000L << random.nextInt(9));
        step.run();
      }
      queryMayEnd.release();
      eventually(() ->
          subject.result.isDone() && bystanders.stream().allMatch(call -> call.result.isDone()));
    }

    void check(boolean limited) {
      assertThat(bystanders).extracting(call -> call.result.join()).isSubsetOf("old", row);
      fleet.forEach(Instance::awaitIdle);
      awaitNone(() -> heldInRedis(redis).stream().filter(key -> !key.startsWith("pdk:limit:")));
      awaitNone(() ->
          fleet.stream()
              .flatMap(app -> ProtectionContext.engines(app.context.getBeanFactory()).stream())
              .flatMap(engine -> engine.loadLimits().stream())
              .filter(limit -> limit.running() + limit.queued() > 0));
      assertThat(call(fleet.get(0), () -> row).result.join()).as("a later call").isEqualTo(row);
      assertThat(storeFailures).isEmpty();
      if (shape.isCached() ? limited : shape == Shape.LEASED) {
        assertThat(mostQueries).as("concurrent queries").hasValueLessThanOrEqualTo(1);
      }
    }

    private String heldQuery() {
      String read = row;
      queryStarted.complete(true);
      queryMayEnd.acquireUninterruptibly();
      if (ending == Ending.EXCEPTION
          || (ending == Ending.LEAVES_AND_STOPS && Thread.currentThread().isInterrupted())) {
        throw new IllegalStateException("the query failed");
      }
      // Spring allows no "unless" on a sync method.
      return ending == Ending.VETO && shape != Shape.SYNC && shape != Shape.SYNC_MONO
          ? VETOED
          : read;
    }

    private void write() {
      if (write == Write.NONE) {
        return;
      }
      row = "new";
      Instance there = fleet.get(1);
      if (shape == Shape.ASIDE && write == Write.PUT) {
        aside(there).put(id, row, TTL);
      } else if (shape == Shape.ASIDE) {
        aside(there).delete(id);
      } else if (write == Write.PUT && shape != Shape.FLUX) {
        there.library.save(id, row);
      } else {
        there.library.evict(id);
      }
    }

    private Call call(Instance app, Query source) {
      Query query =
          () -> {
            mostQueries.accumulateAndGet(runningQueries.incrementAndGet(), Math::max);
            try {
              return source.get();
            } finally {
              runningQueries.decrementAndGet();
            }
          };
      Mono<String> body = Mono.fromFuture(() -> later(query));
      Library library = app.library;
      Jobs jobs = app.context.getBean(Jobs.class);
      return switch (shape) {
        case PLAIN -> Call.blocking(() -> library.unless(id, query));
        case SYNC -> Call.blocking(() -> library.sync(id, query));
        case ASIDE -> Call.blocking(() -> aside(app).get(id, TTL, () -> nullIfVetoed(query.get())));
        case FUTURE -> Call.async(library.future(id, query));
        case MONO -> Call.async(library.mono(id, () -> body).toFuture());
        case SYNC_MONO -> Call.async(library.syncMono(id, query).toFuture());
        case FLUX ->
            Call.async(
                library
                    .flux(id, body.mapNotNull(EarlyEndingsIT::nullIfVetoed).flux())
                    .singleOrEmpty()
                    .toFuture());
        case LEASED -> Call.blocking(() -> jobs.run(id, query));
        case LEASED_FUTURE -> Call.async(jobs.future(id, query));
        case LEASED_MONO -> Call.async(jobs.mono(id, body).toFuture());
      };
    }
  }

  private static CacheAside<String, String> aside(Instance app) {
    return Templates.aside(app, Templates.plain(app));
  }

  private static String nullIfVetoed(String value) {
    return value.equals(VETOED) ? null : value;
  }
}
