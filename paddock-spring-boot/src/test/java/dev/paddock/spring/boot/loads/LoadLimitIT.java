/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.HotKeys;
import dev.paddock.TooManyLoadsException;
import dev.paddock.micrometer.PaddockMetrics;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Tests a load limit of one permit, shared by all caches and instances. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class LoadLimitIT {
  private static final String NATIVE = "paddock.enabled=true";

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final PaddockMetrics metrics = PaddockMetrics.of(meters);
  private final List<Instance> started = new ArrayList<>();
  private final HeldQuery held = new HeldQuery(() -> "Tides");
  private Consumer<AnnotationConfigApplicationContext> beans = context -> {};

  @AfterEach
  void stop() {
    held.release();
    started.forEach(Instance::close);
    redis.close();
  }

  private Instance start(String... properties) {
    Instance instance =
        new Instance(
            redis.port(),
            context -> {
              TestPropertyValues.of(
                      "paddock.load-limits.db.permits=1",
                      "paddock.load-limits.db.lease-time=1m",
                      "paddock.defaults.load-limit=db")
                  .and(properties)
                  .applyTo(context);
              beans.accept(context);
              context.registerBean(PaddockMetrics.class, () -> metrics);
              context.register(LenientErrors.class);
            },
            properties);
    started.add(instance);
    return instance;
  }

  private double loads(String state) {
    return meters.get("paddock.limit.loads").tags("limit", "db", "state", state).gauge().value();
  }

  private void assertRunInTurn(List<CompletableFuture<String>> calls) {
    for (int run = 1; run <= calls.size(); run++) {
      held.awaitRuns(run);
      int waiting = calls.size() - run;
      eventually(() -> loads("queued") == waiting);
      assertThat(held.runs()).isEqualTo(run);
      held.releaseOne();
    }
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
  }

  @ParameterizedTest
  @ValueSource(strings = {NATIVE, Instance.ADOPTED})
  void limitOfOne_differentKeysLoadSequentially_andNestedCallsShareThePermit(String mode) {
    Library here = start(mode).library;
    Library there = start(mode, "spring.data.redis.client-type=jedis").library;
    List<CompletableFuture<String>> calls = new ArrayList<>();
    for (var shape : Library.Shape.values()) {
      Library library = shape.isBlocking() && calls.size() % 2 == 0 ? there : here;
      calls.add(later(() -> shape.read(library, shape.name(), held)));
    }
    assertRunInTurn(calls);

    for (var shape : Library.Shape.values()) {
      assertThat(
              here.find(
                  "a" + shape,
                  () ->
                      here.sync("b" + shape, () -> shape.read(here, "c" + shape, () -> "nested"))))
          .isEqualTo("nested");
    }
    Mono<String> chain =
        Mono.fromFuture(() -> later(() -> "inner"))
            .publishOn(Schedulers.parallel())
            .flatMap(id -> here.mono(id, () -> Mono.just("nested")));
    assertThat(here.mono("outer", () -> chain).block()).isEqualTo("nested");
  }

  @ParameterizedTest
  @ValueSource(strings = {NATIVE, Instance.ADOPTED})
  void callerWithoutAPermit_neverRunsTheMethod(String mode) {
    Instance app =
        start(mode, "paddock.caches.books.max-queued-loads=0", "paddock.caches.free.load-limit=");
    var holder = later(() -> app.cache("other").get("1", held::get));
    held.awaitRuns(1);
    for (var shape : Library.Shape.values()) {
      if (shape != Library.Shape.LIST && shape != Library.Shape.FLUX) {
        assertThatThrownBy(() -> shape.read(app.library, shape.name(), () -> "ran"), "%s", shape)
            .hasStackTraceContaining("TooManyLoadsException");
      }
    }
    assertThatThrownBy(
            () -> Instance.TRANSACTION.execute(status -> app.library.find("1", () -> "ran")))
        .isInstanceOf(TooManyLoadsException.class);
    assertThat(app.cache("free").get("1", () -> "ran")).isEqualTo("ran");
    assertThat(
            new PaddockEndpoint(app.context.getBeanFactory(), HotKeys.create(), List::of)
                .all()
                .get("loadLimits"))
        .asString()
        .contains("running=1", "name=db");
    held.release();
    assertThat(holder.join()).isEqualTo("Tides");
  }

  @ParameterizedTest
  @ValueSource(strings = {NATIVE, Instance.ADOPTED})
  @Tag("ci")
  void waitersOnAResultExcludedByUnless_needPermitsForTheirOwnLoads(String mode) {
    Instance app = start(mode);
    HeldQuery vetoed = new HeldQuery(() -> "draft");
    // Each caller passes a different lambda. Callers with unequal arguments never share an uncached
    // result, so each runs its own load.
    var calls = Instance.herd(6, vetoed, library -> library.unless("1", vetoed::get), app);
    for (int run = 1; run <= calls.size(); run++) {
      vetoed.awaitRuns(run);
      Instance.awaitWaiters(calls.size() - run, app);
      assertThat(vetoed.runs()).isEqualTo(run);
      vetoed.releaseOne();
    }
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("draft");
  }

  @Test
  @Tag("ci")
  void cancelledMono_runsOnIfItHasAPermit_andOtherwiseLeavesTheQueue() {
    Instance app = start(Instance.ADOPTED);
    Mono<String> query = Mono.fromFuture(() -> later(held));
    var running = app.library.mono("1", () -> query).subscribe();
    held.awaitRuns(1);
    var queued = app.library.mono("2", () -> query).subscribe();
    eventually(() -> loads("queued") == 1);

    running.dispose();
    queued.dispose();
    eventually(() -> loads("queued") == 0);

    assertThat(loads("running")).isOne();
    held.release();
    app.awaitIdle();
    assertThat(held.runs()).isOne();
    assertThat(app.library.find("1", () -> "missed")).isEqualTo("Tides");
  }

  @Test
  void loadLimit_whileRedisIsDown_isStillEnforcedInTheProcess() {
    Library library = start(Instance.ADOPTED, "spring.data.redis.client-type=jedis").library;
    library.find("warm", () -> "Tides");
    redis.kill();
    assertRunInTurn(
        Stream.of(Library.Shape.PLAIN, Library.Shape.SYNC, Library.Shape.TWO_CACHES)
            .map(shape -> later(() -> shape.read(library, shape.name(), held)))
            .toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {NATIVE, Instance.ADOPTED})
  @Tag("ci")
  void callersInTransactions_whileOtherLoadsQueueForPermits_loadWithAReservedPermit(String mode) {
    beans = context -> context.registerBean(DataSource.class, () -> new DriverManagerDataSource());
    Library here = start(mode, "paddock.load-limits.db.permits=2").library;
    Library there = start(mode, "paddock.load-limits.db.permits=2").library;
    // These loads stand in for loads that are waiting for a database connection.
    var stuck = List.of(later(() -> here.find("1", held)), later(() -> there.find("2", held)));
    held.awaitRuns(1);
    eventually(() -> loads("queued") == 1);

    for (Library library : List.of(here, there)) {
      for (var shape : List.of(Library.Shape.PLAIN, Library.Shape.SYNC)) {
        String id = UUID.randomUUID().toString();
        String found = Instance.TRANSACTION.execute(status -> shape.read(library, id, () -> "ran"));
        assertThat(found).isEqualTo("ran");
      }
    }
    assertThat(held.runs()).isEqualTo(1);
    held.release();
    assertThat(stuck).extracting(CompletableFuture::join).containsOnly("Tides");
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void limitOfOne_logsAWarningIfThereIsADataSource(CapturedOutput output) {
    start(Instance.ADOPTED);
    assertThat(output).doesNotContain("A limit of 1");
    beans = context -> context.registerBean(DataSource.class, () -> new DriverManagerDataSource());
    start(NATIVE, "paddock.caches.books.max-concurrent-loads=1");
    assertThat(output)
        .contains(
            "Raise paddock.caches.books.max-concurrent-loads, paddock.load-limits.db.permits");
  }

  @Tag("ci")
  @Test
  void transactionAwareManager_returnsThePermitBeforeTheCommit() {
    Instance app = start(Instance.ADOPTED);
    app.context.getBean(RedisCacheManager.class).setTransactionAware(true);
    Instance.TRANSACTION.executeWithoutResult(status -> {
      // If each load kept the only permit until its lease is given up (after 2 s without a
      // commit), this loop would exceed the test's timeout.
      for (int id = 0; id < 70; id++) {
        app.library.find(String.valueOf(id), () -> "Tides");
      }
    });
    assertThat(app.library.find("1", () -> "not cached")).isEqualTo("Tides");
  }

  @Test
  void cacheReferringToAnUndefinedLoadLimit_failsStartupNamingThePropertyToSet() {
    assertThatThrownBy(() -> start(Instance.ADOPTED, "paddock.caches.books.load-limit=typo"))
        .hasMessageContaining(
            "paddock.caches.books.load-limit = typo: set paddock.load-limits.typo.permits");
  }
}
