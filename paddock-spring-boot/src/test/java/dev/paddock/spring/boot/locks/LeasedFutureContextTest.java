/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.config.LeasedConfiguration;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskDecorator;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import reactor.core.publisher.Mono;

/**
 * Tests which thread-locals a {@code @Leased} method sees if it returns a future or a publisher.
 */
@Timeout(60)
final class LeasedFutureContextTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final ThreadLocal<String> tenant = new ThreadLocal<>();

  private final VirtualEnvironment env = new VirtualEnvironment(1);
  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private Environment lockEnvironment = env;
  private boolean lazy;

  static class Exports {
    @Leased(value = "export", waitTime = "1h")
    public CompletableFuture<String> run(Supplier<String> work) {
      return CompletableFuture.completedFuture(work.get());
    }

    @Leased(value = "export", waitTime = "1h")
    public Mono<String> runAsMono() {
      return Mono.just(String.valueOf(tenant.get()));
    }

    @Async
    @Leased(value = "export", whenHeld = Leased.WhenHeld.SKIP)
    public CompletableFuture<String> runAsync() {
      return CompletableFuture.completedFuture(tenant.get());
    }
  }

  static class DecoratorBean {
    @Bean
    TaskDecorator decorator() {
      return LeasedFutureContextTest::withTenant;
    }
  }

  static class DecoratorThatFailsAfterwards {
    @Bean
    TaskDecorator decorator() {
      return task ->
          () -> {
            task.run();
            throw new IllegalStateException("nothing to restore");
          };
    }
  }

  @EnableAsync
  static class DecoratedExecutor {
    @Bean
    Executor taskExecutor() {
      SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
      executor.setTaskDecorator(LeasedFutureContextTest::withTenant);
      return executor;
    }
  }

  private static Runnable withTenant(Runnable task) {
    String captured = tenant.get();
    return () -> {
      if (captured == null) {
        throw new IllegalStateException("no tenant");
      }
      tenant.set(captured);
      try {
        task.run();
      } finally {
        tenant.remove();
      }
    };
  }

  private LeaseLock newLock() {
    LeaseStore store =
        env.await(
            RedisLeaseStore.openAsync(
                new InMemoryRedis(lockEnvironment).connect("here", lockEnvironment),
                env,
                new StoreOptions(LIMIT, LIMIT)),
            LIMIT);
    return LeaseLock.newBuilder()
        .store((environment, options) -> store)
        .environment(lockEnvironment)
        .build();
  }

  private Exports start(Class<?> setup) {
    context.registerBean(LeaseLock.class, this::newLock);
    context.registerBean(Exports.class, bean -> bean.setLazyInit(lazy));
    context.register(setup, PaddockProperties.class, LeasedConfiguration.class);
    context.refresh();
    return context.getBean(Exports.class);
  }

  /** Runs Paddock's tasks on another thread, as its real executor does. */
  private String await(CompletableFuture<String> call) {
    return CompletableFuture.supplyAsync(
            () -> env.await(call, LIMIT), task -> new Thread(task).start())
        .join();
  }

  @AfterEach
  void stop() {
    tenant.remove();
    context.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void decoratorBean_givesEachQueuedCallItsOwnTenant(boolean lazyBean) {
    lazy = lazyBean;
    Exports exports = start(DecoratorBean.class);
    tenant.set("north");
    CompletableFuture<String> north = exports.run(tenant::get);
    tenant.set("south");
    CompletableFuture<String> south = exports.run(tenant::get);

    assertThat(await(north)).isEqualTo("north");
    assertThat(await(south)).isEqualTo("south");
  }

  @Test
  void nestedCall_leavesTheOuterMethodItsTenant() {
    Exports exports = start(DecoratorBean.class);
    tenant.set("north");
    CompletableFuture<String> outer =
        exports.run(() -> {
          var _ = exports.run(tenant::get);
          return tenant.get();
        });

    assertThat(await(outer)).isEqualTo("north");
  }

  @Test
  void publisherMethod_seesTheTenantOfItsCaller_whoeverSubscribes() {
    Exports exports = start(DecoratorBean.class);
    tenant.set("north");
    Mono<String> export = exports.runAsMono();
    tenant.set("south");

    assertThat(await(export.toFuture())).isEqualTo("north");
    assertThat(tenant.get()).isEqualTo("south");
  }

  @Test
  void lockGrantedBeforeTheCallReturns_leavesTheCallerItsTenant() {
    ProxyFactory direct = new ProxyFactory(env);
    Executor sameThread = Runnable::run;
    direct.addAdvice(
        (MethodInterceptor)
            call -> call.getMethod().getName().equals("executor") ? sameThread : call.proceed());
    lockEnvironment = (Environment) direct.getProxy();
    Exports exports = start(DecoratorBean.class);
    tenant.set("north");
    Thread caller = Thread.currentThread();

    assertThat(await(exports.run(() -> Thread.currentThread().getName())))
        .isEqualTo(caller.getName());
    assertThat(await(exports.runAsMono().toFuture())).isEqualTo("north");
    assertThat(tenant.get()).isEqualTo("north");
  }

  /** A decorator that expects an HTTP request can throw in a scheduled job. */
  @ParameterizedTest
  @ValueSource(classes = {DecoratorBean.class, DecoratorThatFailsAfterwards.class})
  void decoratorThatThrows_letsTheMethodRunOnce_andFreesTheLock(Class<?> decorator) {
    Exports exports = start(decorator);
    AtomicInteger runs = new AtomicInteger();
    assertThat(await(exports.run(() -> "run " + runs.incrementAndGet()))).isEqualTo("run 1");
    assertThat(runs).hasValue(1);
    env.run();
    assertThat(context.getBean(LeaseLock.class).held()).isEmpty();
  }

  @Test
  void asyncMethod_seesTheTenantThatItsExecutorSet() {
    Exports exports = start(DecoratedExecutor.class);
    tenant.set("north");
    CompletableFuture<String> call = exports.runAsync();
    tenant.remove();

    env.pumpUntil(call::isDone, LIMIT);
    assertThat(call).isCompletedWithValue("north");
  }

  @Test
  void asyncMethod_withoutEnableAsync_doesNotBlockItsCaller() {
    Exports exports = start(DecoratorBean.class);
    tenant.set("north");
    CompletableFuture<String> call = exports.runAsync();

    assertThat(call).isNotDone();
    assertThat(await(call)).isEqualTo("north");
  }

  @Test
  void otherMethodOfAnAsyncBean_doesNotBlockItsCaller() {
    CompletableFuture<String> call = start(DecoratedExecutor.class).run(() -> "ran");

    assertThat(call).isNotDone();
    assertThat(await(call)).isEqualTo("ran");
  }
}
