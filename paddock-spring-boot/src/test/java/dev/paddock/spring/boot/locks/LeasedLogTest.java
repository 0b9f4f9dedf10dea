/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.config.LeasedConfiguration;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RealTimeEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import reactor.core.publisher.Mono;

/** At {@code DEBUG}, each {@code @Leased} call logs one line that says whether it ran, and why. */
@Timeout(60)
final class LeasedLogTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String RUNNING = "DEBUG running: took the lease \"job\", token ";
  private static final String HELD_ELSEWHERE =
      "DEBUG skipped: another owner holds the lease \"job\"";
  private static final String HELD_HERE = "DEBUG skipped: this process holds the lease \"job\"";

  private final Logger logger = (Logger) LoggerFactory.getLogger(Leased.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final RealTimeEnvironment redisTime = RealTimeEnvironment.create();
  private final InMemoryRedis redis = new InMemoryRedis(redisTime);
  private final AnnotationConfigApplicationContext application =
      new AnnotationConfigApplicationContext();
  private Jobs jobs;

  static class Jobs {
    @Leased(value = "job", atLeastFor = "1h")
    public Long blocking() {
      return token();
    }

    @Leased(value = "job", atLeastFor = "1h")
    public CompletableFuture<Long> stage() {
      return CompletableFuture.completedFuture(token());
    }

    @Leased(value = "job", atLeastFor = "1h")
    public Mono<Long> publisher() {
      return Mono.just(token());
    }

    @Leased(value = "job", waitTime = "10s")
    public Long around(Supplier<Long> work) {
      return work.get();
    }

    @Leased(value = "job", whenHeld = Leased.WhenHeld.FAIL)
    public void failWhenHeld() {}

    private static long token() {
      return CurrentLease.get().orElseThrow().fencingToken();
    }
  }

  private LeaseLock newLock() {
    return LeaseLock.newBuilder()
        .connectTimeout(LIMIT)
        .commandTimeout(LIMIT)
        .store((env, options) -> RedisLeaseStore.open(redis.connect("app", env), env, options))
        .build();
  }

  @BeforeEach
  void start() {
    application.registerBean(LeaseLock.class, this::newLock);
    application.register(Jobs.class, PaddockProperties.class, LeasedConfiguration.class);
    application.refresh();
    jobs = application.getBean(Jobs.class);
    log.start();
    logger.addAppender(log);
    logger.setLevel(Level.DEBUG);
  }

  @AfterEach
  void stop() {
    logger.setLevel(null);
    logger.detachAppender(log);
    application.close();
    redisTime.close();
  }

  private List<String> lines() {
    return log.list.stream().map(line -> line.getLevel() + " " + line.getMessage()).toList();
  }

  static Stream<Named<Function<Jobs, Long>>> calls() {
    return Stream.of(
        Named.of("blocking", Jobs::blocking),
        Named.of("stage", jobs -> jobs.stage().join()),
        Named.of("publisher", jobs -> jobs.publisher().block()));
  }

  @ParameterizedTest
  @MethodSource("calls")
  void run_logsItsToken_andASkipDuringItsHoldNamesTheHold(Function<Jobs, Long> call) {
    long token = call.apply(jobs);
    assertThat(call.apply(jobs)).isNull();

    assertThat(lines())
        .containsExactly(RUNNING + token, HELD_HERE + " for the minimum hold of an earlier run");
  }

  @Test
  void skip_whileAnotherThreadRunsTheJob_namesTheWork() {
    jobs.around(() -> CompletableFuture.supplyAsync(jobs::blocking).join());

    assertThat(lines()).hasSize(2).endsWith(HELD_HERE + " for work that is still running");
  }

  @Test
  void skip_whileAnotherProcessHoldsTheLock_namesAnotherOwner() {
    LeaseOptions options = LeaseOptions.defaults().renewUntilReleased();
    try (LeaseLock other = newLock()) {
      assertThat(other.tryAcquire("job", options)).isPresent();
      assertThat(application.getBean(LeaseLock.class).tryAcquire("other-job", options)).isPresent();
      jobs.blocking();

      assertThat(lines()).containsExactly(HELD_ELSEWHERE);
    }
  }

  @Test
  void nestedCall_logsNoRunOfItsOwn() {
    long token = jobs.around(jobs::blocking);

    assertThat(lines()).containsExactly(RUNNING + token);
  }

  @Test
  void callThatFailsDuringItsOwnHold_isLoggedToo_andBlamesNoOtherOwner() {
    jobs.blocking();

    assertThatThrownBy(jobs::failWhenHeld)
        .isInstanceOf(LeaseTimeoutException.class)
        .hasMessage("the lease \"job\" stayed taken for the whole waitTime of PT0S");
    assertThat(lines()).hasSize(2).last().asString().startsWith(HELD_HERE);
  }
}
