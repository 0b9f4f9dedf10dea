/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents.alerts;

import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.FillTimeoutException;
import dev.paddock.StoreException;
import dev.paddock.incidents.alerts.Timeline.Alert;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.internal.Aftermath;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.QueryTimeoutException;

/**
 * Scrapes a real application before and during each incident, and checks which alerts fire. Tests
 * with hand-written series would not notice a missing meter, or a gauge that falls to zero while
 * every thread hangs.
 */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(Aftermath.OfClass.class)
final class IncidentAlertsIT {
  private static final int REQUESTS = 40;
  private static final String JEDIS = "spring.data.redis.client-type=jedis";

  /** Shortens {@code max-load-time}, whose default would make each hang last 30 seconds. */
  private static final String SHORT_LOAD_TIME = "paddock.defaults.max-load-time=1s";

  private static final Alert BREAKER_OPEN = new Alert("PaddockBreakerOpen", "critical");
  private static final Alert CALLERS_FAILING = new Alert("PaddockCallersFailing", "critical");
  private static final Alert LOADS_HANGING = new Alert("PaddockLoadsHanging", "critical");
  private static final Alert OVERLOADED = new Alert("PaddockSourceOverloaded", "critical");
  private static final Alert READS_FAILING = new Alert("PaddockReadsFailing", "critical");
  private static final Alert FILLS_REFUSED = new Alert("PaddockFillsRefused", "warning");
  private static final Alert JOB_UNFINISHED = new Alert("PaddockJobUnfinished", "warning");
  private static final Alert LEASES_LOST = new Alert("PaddockLeasesLost", "warning");
  private static final Alert LOADS_FAILING = new Alert("PaddockLoadsFailing", "warning");
  private static final Alert LOCKS_FAILING = new Alert("PaddockLocksFailing", "warning");
  private static final Alert STORE_FAILING = new Alert("PaddockStoreFailing", "warning");
  private static final Alert WAITS_TIMING_OUT = new Alert("PaddockWaitsTimingOut", "warning");

  @TempDir private Path folder;

  record Incident(
      String name,
      boolean repeats,
      Consumer<MonitoredApplication> action,
      List<Alert> alerts,
      List<String> settings) {
    Incident with(String... properties) {
      return new Incident(name, repeats, action, alerts, List.of(properties));
    }

    @Override
    public String toString() {
      return name;
    }
  }

  private static Incident once(
      String name, Consumer<MonitoredApplication> action, Alert... alerts) {
    return new Incident(name, false, action, List.of(alerts), List.of());
  }

  private static Incident everyMinute(
      String name, Consumer<MonitoredApplication> action, Alert... alerts) {
    return new Incident(name, true, action, List.of(alerts), List.of());
  }

  static Stream<Incident> basicIncidents() {
    return Stream.of(
        everyMinute("a healthy day", app -> serveTraffic(app)),
        everyMinute(
                "Redis is down, with Jedis",
                app -> failReads(killRedis(app)),
                READS_FAILING,
                STORE_FAILING)
            .with(JEDIS),
        once("Redis denies a job its lock", app -> failJob(denyKeys(app)), LOCKS_FAILING),
        once("a cron job throws", app -> failCronJob(app), JOB_UNFINISHED).with(yearlyExport()),
        once("the source hangs", app -> hang(app, REQUESTS, request -> request), LOADS_HANGING)
            .with(SHORT_LOAD_TIME));
  }

  static Stream<Incident> furtherIncidents() {
    return Stream.of(
        once("a deploy", app -> serveTraffic(redeploy(app))),
        once("a night with only a job", app -> app.blog().runJob(() -> {})),
        once("a cron job succeeds before a deploy", app -> runCronJobAndRedeploy(app))
            .with(yearlyExport()),
        once("no instance runs across a tick", app -> missTick(app), JOB_UNFINISHED)
            .with(yearlyExport()),
        once("Redis is down for a minute", app -> failReads(killRedis(app))).with(JEDIS),
        everyMinute(
                "Redis is down, with Lettuce",
                app -> failReads(killRedis(app)),
                BREAKER_OPEN,
                READS_FAILING,
                STORE_FAILING)
            .with("spring.data.redis.timeout=3s"),
        everyMinute(
            "Redis denies the keys", app -> failReads(denyKeys(app)), READS_FAILING, STORE_FAILING),
        everyMinute(
            "Redis denies the keys of Paddock's own cache",
            app -> readOwnCache(denyKeys(app)),
            READS_FAILING,
            STORE_FAILING),
        everyMinute("Redis is full", app -> loadIntoFullRedis(app), FILLS_REFUSED),
        once("Redis is down when a job is due", app -> failJob(killRedis(app)), LOCKS_FAILING)
            .with(JEDIS),
        once("a renewal finds the first lock lost", app -> loseLockUntilRenewal(app), LEASES_LOST),
        once("a release finds the first lock lost", app -> loseLock(app), LEASES_LOST),
        once("one load hangs", app -> hang(app, 1, request -> request)).with(SHORT_LOAD_TIME),
        once(
                "the source hangs on one hot key",
                app -> hang(app, REQUESTS, request -> 1),
                LOADS_HANGING)
            .with(SHORT_LOAD_TIME),
        once("a slow load is hedged", app -> answerAfterHedge(app)),
        everyMinute("the source is slow, but answers", app -> answerAfterRenewals(app)),
        everyMinute(
                "the source is slower than max-wait",
                app -> outlastWaiters(app),
                CALLERS_FAILING,
                WAITS_TIMING_OUT)
            .with("paddock.defaults.max-wait=100ms"),
        everyMinute(
            "the source times out",
            app -> timeOutQueries(app),
            OVERLOADED,
            CALLERS_FAILING,
            LOADS_FAILING));
  }

  @Tag("ci")
  @ParameterizedTest
  @MethodSource("basicIncidents")
  void basicIncident_firesExactlyItsAlerts(Incident incident) throws Exception {
    record(incident).assertFires(incident.alerts(), folder);
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource("furtherIncidents")
  void furtherIncident_firesExactlyItsAlerts(Incident incident) throws Exception {
    record(incident).assertFires(incident.alerts(), folder);
  }

  private static Timeline record(Incident incident) {
    try (MonitoredApplication app = new MonitoredApplication(incident.settings())) {
      app.deploy();
      app.blog().find(0, () -> "post");
      app.awaitTotal("paddock_fill_total", 1);
      Map<String, Double> before = app.scrape();
      incident.action().accept(app);
      return new Timeline(before, app.scrape(), incident.repeats());
    }
  }

  private static MonitoredApplication redeploy(MonitoredApplication app) {
    serveTraffic(app);
    app.deploy();
    return app;
  }

  private static MonitoredApplication killRedis(MonitoredApplication app) {
    app.redis.kill();
    return app;
  }

  private static MonitoredApplication denyKeys(MonitoredApplication app) {
    app.redis.console().command("ACL", "SETUSER", "blog", "resetkeys");
    return app;
  }

  private static void serveTraffic(MonitoredApplication app) {
    app.startRequests(REQUESTS, request -> app.blog().find(request % 4, () -> "post")).join();
    app.blog().runJob(() -> {});
  }

  private static void failReads(MonitoredApplication app) {
    failRequests(app, () -> "post", DataAccessException.class);
  }

  private static void failRequests(
      MonitoredApplication app, Supplier<String> query, Class<?> exception) {
    app.startRequests(
            REQUESTS,
            request -> assertThatThrownBy(() -> app.blog().find(1, query)).isInstanceOf(exception))
        .join();
  }

  private static void readOwnCache(MonitoredApplication app) {
    Cache<String, String> pages = app.paddock().cache("pages", Codecs.string()).build();
    app.startRequests(REQUESTS, request -> pages.get("page" + request, key -> "text")).join();
  }

  private static void loadIntoFullRedis(MonitoredApplication app) {
    app.redis.console().command("CONFIG", "SET", "maxmemory", "1");
    app.startRequests(REQUESTS, request -> app.blog().find(request, () -> "post")).join();
    app.awaitTotal("paddock_fill_total", 1 + REQUESTS);
  }

  private static void failJob(MonitoredApplication app) {
    assertThatThrownBy(() -> app.blog().runJob(() -> {})).isInstanceOf(StoreException.class);
  }

  /** Schedules the cron job for a day that is half a year away, so that only a test runs it. */
  private static String yearlyExport() {
    return "export.cron=0 0 3 1 " + LocalDate.now(UTC).plusMonths(6).getMonthValue() + " *";
  }

  private static void failCronJob(MonitoredApplication app) {
    app.export().breakDown();
    assertThatThrownBy(app.export()::write).hasMessage("the disk is full");
    app.awaitTotal(problem("failed"), 1);
  }

  private static void runCronJobAndRedeploy(MonitoredApplication app) {
    long start = Instant.now().getEpochSecond();
    String lastSuccess = "paddock_job_last_success_seconds{lease=\"export\",task=\"export.write\"}";
    assertThat(app.total(lastSuccess)).isNaN();
    app.export().write();
    app.awaitTotal(lastSuccess, start);
    app.deploy();
    app.awaitTotal(lastSuccess, start);
  }

  /** Moves the record's next tick into the past. The check then takes 90 seconds to be sure. */
  private static void missTick(MonitoredApplication app) {
    RedisConsole redis = app.redis.console();
    String key = StoredForm.JOB_KEYS + "export@export.write";
    await().until(() -> redis.command("GET", key) != null);
    redis.command("SET", key, redis.text("GET", key).replaceFirst("next=\\d+", "next=2020"));
    app.deploy();
    await().atMost(Duration.ofSeconds(150)).until(() -> app.total(problem("missed")) == 1);
  }

  private static String problem(String reason) {
    return "paddock_job_problem{lease=\"export\",reason=\"%s\",task=\"export.write\"}"
        .formatted(reason);
  }

  private static void loseLock(MonitoredApplication app) {
    app.blog().runJob(() -> app.redis.console().command("FLUSHALL"));
    app.awaitTotal("paddock_lease_held_seconds_count", 1);
  }

  private static void loseLockUntilRenewal(MonitoredApplication app) {
    app.blog()
        .runJob(() -> {
          app.redis.console().command("FLUSHALL");
          app.awaitTotal("paddock_lease_lost_total", 1);
        });
  }

  private static void hang(MonitoredApplication app, int requests, IntUnaryOperator key) {
    var _ =
        app.startRequests(
            requests, request -> app.blog().find(key.applyAsInt(request), app.heldResult::join));
    app.awaitTotal("paddock_load_overdue", requests);
  }

  private static void answerAfterHedge(MonitoredApplication app) {
    CompletableFuture<Void> requests =
        app.startRequests(REQUESTS, request -> app.blog().find(1, app.heldResult::join));
    app.awaitTotal("paddock_load_extra_total", 1);
    app.heldResult.complete("post");
    requests.join();
  }

  private static void answerAfterRenewals(MonitoredApplication app) {
    CompletableFuture<Void> requests =
        app.startRequests(REQUESTS, request -> app.blog().find(request, app.heldResult::join));
    app.awaitTotal("paddock_fill_lease_renewed_total", 2 * REQUESTS);
    app.heldResult.complete("post");
    requests.join();
    app.awaitTotal("paddock_fill_total", 1 + REQUESTS);
  }

  private static void outlastWaiters(MonitoredApplication app) {
    CompletableFuture<Void> load =
        app.startRequests(1, request -> app.blog().find(1, app.heldResult::join));
    app.awaitTotal("paddock_load_active", 1);
    var waiters = app.startRequests(REQUESTS, request -> app.blog().find(1, app.heldResult::join));
    // Require only half of the waiters to time out, because some may start a hedge instead.
    app.awaitTotal("paddock_degraded_total", REQUESTS / 2);
    app.heldResult.complete("post");
    load.join();
    assertThatThrownBy(waiters::join).hasCauseInstanceOf(FillTimeoutException.class);
  }

  private static void timeOutQueries(MonitoredApplication app) {
    Supplier<String> query =
        () -> {
          throw new QueryTimeoutException("The query timed out");
        };
    while (app.total("paddock_source_overloads_total") == 0 && !Thread.interrupted()) {
      failRequests(app, query, QueryTimeoutException.class);
    }
  }
}
