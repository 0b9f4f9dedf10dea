/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.CacheEvent;
import dev.paddock.CacheEvent.ExtraLoad;
import dev.paddock.Paddock;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.spring.boot.internal.intercept.Protection;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/**
 * One running instance of an application that has a {@link Library}.
 *
 * <p>It runs Paddock's defaults, including hedging and bypass. Only timeouts and the lease are
 * longer, so that a slow machine does not look like an outage or a crash.
 */
final class Instance implements AutoCloseable {
  static final String ADOPTED = "spring.cache.type=redis";
  static final String WITHOUT_PADDOCK = "paddock.enabled=false";

  /** A put with this TTL revokes leases, because it is less than twice {@code max-load-time}. */
  static final Duration SHORT_TTL = Duration.ofSeconds(59);

  static final TransactionTemplate TRANSACTION =
      new TransactionTemplate(
          new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

  final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
  final Library library;
  private final List<CacheEvent> hedges = new CopyOnWriteArrayList<>();
  private boolean hedgesAllowed;

  @EnableCaching
  static class Setup {
    @Bean
    CacheResolver byName(CacheManager manager) {
      return call -> List.of(manager.getCache("books"));
    }
  }

  Instance(int port, String... properties) {
    this(port, context -> {}, properties);
  }

  Instance(int port, Consumer<AnnotationConfigApplicationContext> beans, String... properties) {
    TestPropertyValues.of(
            "spring.data.redis.host=127.0.0.1",
            "spring.data.redis.port=" + port,
            "spring.data.redis.timeout=1m",
            "paddock.command-timeout=1m",
            "paddock.connect-timeout=1m",
            "paddock.defaults.lease-time=1m")
        .and(properties)
        .applyTo(context);

    context.register(Setup.class, Library.class);

    context.registerBean(
        "hedges", PaddockCustomizer.class, () -> builder -> builder.listener(this::onEvent));
    beans.accept(context);
    context.register(Contexts.autoConfigurations());
    context.refresh();
    library = context.getBean(Library.class);
  }

  static Consumer<AnnotationConfigApplicationContext> manager(
      Function<RedisConnectionFactory, CacheManager> manager) {
    return context ->
        context.registerBean(
            "cacheManager",
            CacheManager.class,
            () -> manager.apply(context.getBean(RedisConnectionFactory.class)));
  }

  private void onEvent(CacheEvent event) {
    if (event instanceof ExtraLoad load && load.cause() == ExtraLoad.Cause.HEDGED) {
      hedges.add(load);
    }
  }

  /** Without this, a hedged load fails the test, because it could hide a waiter that is stuck. */
  Instance allowHedges() {
    hedgesAllowed = true;
    return this;
  }

  /** How many waits have started so far. */
  int waits() {
    return (int) coordinators().mapToLong(each -> each.waits().started()).sum();
  }

  /**
   * Waits until all background writes, replays and fills have ended. No load may be held. It does
   * not see the writes of an unprotected cache.
   */
  void awaitIdle() {
    eventually(
        () ->
            engines().allMatch(engine -> engine.state().flights() == 0)
                && coordinators().allMatch(each -> each.writes().isIdle())
                && Protection.adoptedStores(context.getBeanFactory())
                    .allMatch(store -> store.route().idle().isDone()));
  }

  private Stream<Paddock> engines() {
    return Protection.engines(context.getBeanFactory()).stream();
  }

  private Stream<Coordinator> coordinators() {
    return engines().flatMap(engine -> engine.caches().stream()).map(Coordinator::of);
  }

  Cache cache(String name) {
    return context.getBean(CacheManager.class).getCache(name);
  }

  static void assumeBackgroundPuts() {
    assumeTrue(
        ClassUtils.hasAtLeastOneMethodWithName(RedisCacheWriter.class, "evict"),
        "Spring Data Redis 3 waits for its puts");
  }

  static void eventually(Callable<Boolean> condition) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(2))
        .atMost(Duration.ofSeconds(25))
        .until(condition);
  }

  static void awaitWaiters(int count, Instance... fleet) {
    eventually(
        () ->
            Arrays.stream(fleet)
                    .flatMap(Instance::coordinators)
                    .mapToLong(each -> each.waits().waiting())
                    .sum()
                == count);
  }

  /** Starts callers on all instances in turn, and returns once all but one of them wait. */
  static <T> List<CompletableFuture<T>> herd(
      int callers, Function<Library, T> call, Instance... fleet) {
    List<CompletableFuture<T>> calls =
        IntStream.range(0, callers)
            .mapToObj(i -> Library.later(() -> call.apply(fleet[i % fleet.length].library)))
            .toList();
    awaitWaiters(callers - 1, fleet);
    return calls;
  }

  static void assertHerdLoadsOnce(Library.Shape shape, Instance... fleet) {
    String id = UUID.randomUUID().toString();
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls = herd(6, library -> shape.read(library, id, query), fleet);
    query.release();
    assertThat(calls).as("%s", shape).extracting(CompletableFuture::join).containsOnly("Tides");
    assertThat(shape.read(fleet[0].library, id, query)).isEqualTo("Tides");
    assertThat(query.runs()).as("loads of %s", shape).isEqualTo(1);
  }

  @Override
  public void close() {
    context.close();
    if (!hedgesAllowed) {
      assertThat(hedges).as("hedged loads that the test did not allow").isEmpty();
    }
  }
}
