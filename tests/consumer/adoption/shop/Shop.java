/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package shop;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;

/**
 * Runs two instances of an existing application. Output lines that start with "same" must be equal
 * with and without Paddock. Lines that start with "herd" show the effect of stampede protection.
 */
@EnableAutoConfiguration
@EnableCaching
public class Shop {
  private static final int CALLERS = 6;
  private static final boolean PADDOCK = isPresent("dev.paddock.Paddock");
  private static final boolean LETTUCE = isPresent("io.lettuce.core.RedisClient");

  private interface Call {
    String on(ApplicationContext instance, String id, Query query);
  }

  public static void main(String[] args) throws Exception {
    try (var one = start("servlet", args[0]);
        var two = start("none", args[0])) {
      describe(one);
      calls().forEach((kind, call) -> compare(kind, call, List.of(one, two)));
      if (PADDOCK) {
        Extras.check(one, two);
        System.out.println("job at shutdown: " + Shutdown.duringJob(two, one));
      }
    }
  }

  static boolean isPresent(String type) {
    return ClassUtils.isPresent(type, null);
  }

  static boolean isOnCluster() {
    return System.getenv("SPRING_REDIS_CLUSTER_NODES") != null;
  }

  private static ConfigurableApplicationContext start(String web, String redisPort) {
    var application = new SpringApplicationBuilder(Shop.class, Prices.class);
    if (LETTUCE) {
      application.sources(Prices.Async.class);
    }
    if (PADDOCK) {
      Extras.addTo(application);
    }
    return application
        .properties(
            "spring.data.redis.host=127.0.0.1",
            "spring.data.redis.port=" + redisPort,
            "spring.data.redis.timeout=1m",
            "spring.main.web-application-type=" + web,
            "spring.main.banner-mode=off",
            "server.address=127.0.0.1",
            "server.port=0",
            "logging.level.root=warn",
            "logging.level.dev.paddock=info",
            "logging.pattern.console=%level %logger: %msg%n",
            "spring.cache.cache-names=prices",
            "spring.cache.redis.enable-statistics=true")
        .run();
  }

  private static void describe(ApplicationContext instance) {
    for (Object converter :
        instance.getBean(RequestMappingHandlerAdapter.class).getMessageConverters()) {
      System.out.println("same converter: " + converter.getClass());
    }
    System.out.println(
        "same factory: " + instance.getBean(RedisConnectionFactory.class).getClass());
    System.out.println("same manager: " + instance.getBean(CacheManager.class).getClass());
    Query query = new Query();
    query.released.complete(true);
    instance.getBean(Prices.class).sync("stored", query);
    String stored = instance.getBean(StringRedisTemplate.class).opsForValue().get("prices::stored");
    System.out.println("same value: " + stored.chars().boxed().toList());
    if (isPresent("io.micrometer.core.instrument.MeterRegistry")) {
      System.out.println("same meters: " + Actuator.cacheGets(instance));
    }
  }

  private static Map<String, Call> calls() {
    Map<String, Call> calls = new TreeMap<>();
    calls.put("plain", (instance, id, query) -> instance.getBean(Prices.class).plain(id, query));
    calls.put("sync", (instance, id, query) -> instance.getBean(Prices.class).sync(id, query));
    if (LETTUCE
        && Arrays.stream(Cache.class.getMethods())
            .anyMatch(method -> method.getName().equals("retrieve"))) {
      Class<Prices.Async> async = Prices.Async.class;
      calls.put(
          "future", (instance, id, query) -> instance.getBean(async).future(id, query).join());
      calls.put(
          "syncFuture",
          (instance, id, query) -> instance.getBean(async).syncFuture(id, query).join());
      calls.put("mono", (instance, id, query) -> instance.getBean(async).mono(id, query).block());
    }
    return calls;
  }

  private static void compare(String kind, Call call, List<ApplicationContext> fleet) {
    System.out.println(
        "herd "
            + kind
            + ": "
            + herd(call, fleet, false)
            + "; with an eviction: "
            + herd(call, fleet, true));
  }

  /**
   * Blocks the query until every caller has missed. Reports the number of loads, and the result of
   * one more call.
   */
  private static String herd(Call call, List<ApplicationContext> fleet, boolean evicts) {
    String id = UUID.randomUUID().toString();
    Query query = new Query();
    fleet.forEach(instance -> cache(instance).clearStatistics());
    List<CompletableFuture<String>> callers = new ArrayList<>();
    for (int i = 0; i < CALLERS; i++) {
      ApplicationContext instance = fleet.get(i % fleet.size());
      callers.add(
          CompletableFuture.supplyAsync(() -> call.on(instance, id, query), Query::onNewThread));
    }
    await(
        () ->
            query.runs.get() > 0
                && fleet.stream().mapToLong(each -> cache(each).getStatistics().getMisses()).sum()
                    >= CALLERS);
    if (evicts) {
      query.row = "new";
      cache(fleet.get(1)).evictIfPresent(id);
    }
    query.released.complete(true);
    callers.forEach(CompletableFuture::join);
    String next = call.on(fleet.get(0), id, query);
    return "loads " + query.runs + ", then " + next;
  }

  private static RedisCache cache(ApplicationContext instance) {
    return (RedisCache) instance.getBean(CacheManager.class).getCache("prices");
  }

  /** Waits for the condition. The calling script enforces the timeout. */
  static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      LockSupport.parkNanos(1_000_000);
    }
  }
}
