/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.transaction.reactive.TransactionContextManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Tests that methods and properties written for another cache manager either work or are reported.
 */
@ExtendWith(OutputCaptureExtension.class)
@Timeout(120)
final class ExistingApplicationIT {
  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  static class Order {
    private final List<String> items = new ArrayList<>();

    public List<String> getItems() {
      return items;
    }
  }

  static final class Gift extends Order {
    public String getCard() {
      return "hush";
    }
  }

  record Parcel(Order order) {}

  interface Shape {}

  record Circle(int radius) implements Shape {}

  record Drawing(Shape shape) {}

  static class Methods {
    private final AtomicInteger loads = new AtomicInteger();

    public int loads() {
      return loads.get();
    }

    @Cacheable("openOrders")
    public Order order(String item) {
      loads.incrementAndGet();
      Order order = item.startsWith("gift") ? new Gift() : new Order();
      order.getItems().add(item);
      return order;
    }

    @Cacheable("orders")
    public List<Order> orders() {
      return List.of(new Gift());
    }

    @Cacheable("parcels")
    public Parcel parcel() {
      return new Parcel(new Gift());
    }

    @Cacheable("drawings")
    public Drawing drawing() {
      return new Drawing(new Circle(1));
    }

    @Cacheable("circles")
    public CompletableFuture<Optional<Circle>> circle(int radius) {
      loads.incrementAndGet();
      return CompletableFuture.completedFuture(
          radius == 0 ? Optional.empty() : Optional.of(new Circle(radius)));
    }

    @Cacheable(cacheNames = "contexts", condition = "#p0 > 0")
    public Mono<String> context(int id) {
      loads.incrementAndGet();
      return Mono.deferContextual(context ->
          Mono.just(
              context.getOrDefault("tenant", "none")
                  + " "
                  + Context.of(context).delete(ActiveLoad.class).size()));
    }

    @Cacheable("tenants")
    public Flux<String> tenants() {
      return Flux.deferContextual(context -> Flux.just(context.<String>get("tenant")));
    }
  }

  private ApplicationContextRunner runner(String... properties) {
    return Contexts.runner(redis.port())
        .withBean(Methods.class)
        .withPropertyValues("paddock.command-timeout=1m", "paddock.connect-timeout=1m")
        .withPropertyValues("paddock.defaults.max-wait=1m")
        .withPropertyValues(properties);
  }

  private void with(Consumer<Methods> test) {
    runner().run(context -> test.accept(context.getBean(Methods.class)));
  }

  @Test
  void valueWithAFinalGetterOnlyCollection_onACacheHit_stillHasItsItems(CapturedOutput log) {
    with(methods -> {
      methods.order("tea");
      assertThat(methods.order("tea").getItems()).containsExactly("tea");
      assertThat(methods.loads()).isEqualTo(1);
    });
    assertThat(log.getAll()).doesNotContain("a value of", "no effect");
  }

  @Test
  void subclasses_onAHit_keepTheirClass(CapturedOutput log) {
    for (int instance = 0; instance < 2; instance++) {
      int loads = 1 - instance;
      with(methods -> {
        assertThat(methods.order("gift")).isInstanceOf(Gift.class);
        assertThat(methods.orders()).singleElement().isInstanceOf(Gift.class);
        assertThat(methods.parcel().order()).isInstanceOf(Gift.class);
        assertThat(methods.drawing()).isEqualTo(new Drawing(new Circle(1)));
        assertThat(methods.loads()).isEqualTo(loads);
      });
    }
    assertThat(log.getAll()).doesNotContain("not stored", "counts as a miss");
  }

  @Test
  void optionalInAFuture_presentOrEmpty_isCached() {
    with(methods -> {
      for (int i = 0; i < 2; i++) {
        assertThat(methods.circle(1).join()).contains(new Circle(1));
        assertThat(methods.circle(0).join()).isEmpty();
      }
      assertThat(methods.loads()).isEqualTo(2);
    });
  }

  @Test
  void publishers_loadInTheContextOfTheirSubscriber_withoutItsTransaction() {
    with(methods -> {
      Context tenant = Context.of("tenant", "a");
      var _ = methods.context(1);
      assertThat(
              methods
                  .context(1)
                  .contextWrite(TransactionContextManager.createTransactionContext())
                  .contextWrite(tenant)
                  .block())
          .isEqualTo("a 1");
      assertThat(methods.context(1).block()).isEqualTo("a 1");
      assertThat(methods.loads()).isEqualTo(1);
      assertThat(methods.tenants().contextWrite(tenant).blockLast()).isEqualTo("a");

      Mono<String> uncached = methods.context(0);
      assertThat(uncached.contextWrite(tenant).block()).isEqualTo("a 1");
      assertThat(uncached.block()).isEqualTo("none 0");
    });
  }

  @Test
  void propertyWithAMisspelledCacheName_logsTheCorrectSpelling(CapturedOutput log) {
    runner("paddock.caches.open-orders.time-to-live=10s")
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(log.getAll()).contains("write paddock.caches[openOrders].*");
  }

  @Test
  void unknownProperty_failsStartup() {
    for (String name : List.of("paddock.defaults.ttl", "paddock.caches.orders.ttl")) {
      runner(name + "=10s")
          .run(context -> assertThat(context.getStartupFailure()).hasStackTraceContaining(name));
    }
  }
}
