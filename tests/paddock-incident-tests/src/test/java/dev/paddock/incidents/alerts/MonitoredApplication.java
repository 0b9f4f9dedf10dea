/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents.alerts;

import static org.awaitility.Awaitility.await;

import dev.paddock.Paddock;
import dev.paddock.incidents.Application;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.resource.Delay;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.ClientResourcesBuilderCustomizer;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A Spring Boot application with a cache, jobs, a Prometheus registry and its own Redis. */
final class MonitoredApplication implements AutoCloseable {
  @EnableCaching
  static class Blog {
    @Cacheable(cacheNames = "posts", key = "#p0")
    public String find(int id, Supplier<String> query) {
      return query.get();
    }

    @Leased(value = "nightly-report", whenHeld = Leased.WhenHeld.SKIP)
    public void runJob(Runnable work) {
      work.run();
    }
  }

  /** A cron job, which has no schedule unless the property {@code export.cron} is set. */
  @EnableScheduling
  static class Export {
    private volatile boolean broken;

    public void breakDown() {
      broken = true;
    }

    @Scheduled(cron = "${export.cron:-}", zone = "UTC")
    @Leased("export")
    public void write() {
      if (broken) {
        throw new IllegalStateException("the disk is full");
      }
    }
  }

  final RedisServerProcess redis = RedisServerProcess.start();

  /** The result that blocked queries wait for. Closing the application completes it. */
  final CompletableFuture<String> heldResult = new CompletableFuture<>();

  private final ExecutorService requestThreads = Executors.newCachedThreadPool();
  private final Map<String, Object> properties = new HashMap<>();
  private AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
  private PrometheusMeterRegistry registry;

  MonitoredApplication(List<String> settings) {
    redis
        .console()
        .command("ACL", "SETUSER", "blog", "on", ">secret", "allkeys", "allchannels", "+@all");
    properties.put("spring.data.redis.url", "redis://blog:secret@127.0.0.1:" + redis.port());
    properties.put("spring.cache.type", "redis");
    // A busy machine must not look like a failing Redis.
    properties.put("paddock.command-timeout", "10s");
    properties.put("paddock.connect-timeout", "30s");
    set(settings);
  }

  /** Sets properties, each given as {@code name=value}, for the next deployment. */
  void set(List<String> settings) {
    settings.stream()
        .map(each -> each.split("=", 2))
        .forEach(pair -> properties.put(pair[0], pair[1]));
  }

  /** Starts a new instance, which replaces the running one. */
  void deploy() {
    Application.close(context);
    registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    context = new AnnotationConfigApplicationContext();
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("test", properties));
    context.registerBean(MeterRegistry.class, () -> registry);
    // A killed Redis never returns here. If the handshake of a refused reconnect timed out during
    // the close, Netty would log an error, without Paddock too.
    context.registerBean(
        ClientResourcesBuilderCustomizer.class,
        () -> builder -> builder.reconnectDelay(Delay.constant(Duration.ofHours(1))));
    context.register(Blog.class);
    context.registerBean("export", Export.class);
    context.register(
        AutoConfigurations.getClasses(
            AutoConfigurations.of(
                AopAutoConfiguration.class,
                CacheAutoConfiguration.class,
                DataRedisAutoConfiguration.class,
                PaddockAutoConfiguration.class)));
    context.refresh();
  }

  Paddock paddock() {
    return context.getBean(Paddock.class);
  }

  Blog blog() {
    return context.getBean(Blog.class);
  }

  Export export() {
    return context.getBean(Export.class);
  }

  /** Starts concurrent requests, numbered from 1. */
  CompletableFuture<Void> startRequests(int count, IntConsumer request) {
    return CompletableFuture.allOf(
        IntStream.rangeClosed(1, count)
            .mapToObj(
                number -> CompletableFuture.runAsync(() -> request.accept(number), requestThreads))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Returns the value of each series. */
  Map<String, Double> scrape() {
    Map<String, Double> values = new TreeMap<>();
    for (String line : registry.scrape().lines().filter(each -> !each.startsWith("#")).toList()) {
      int gap = line.lastIndexOf(' ');
      values.put(line.substring(0, gap), Double.valueOf(line.substring(gap + 1)));
    }
    return values;
  }

  /** Adds up the series that start with the prefix. */
  double total(String prefix) {
    return scrape().entrySet().stream()
        .filter(series -> series.getKey().startsWith(prefix))
        .mapToDouble(Map.Entry::getValue)
        .sum();
  }

  void awaitTotal(String prefix, long minimum) {
    await(prefix).atMost(Duration.ofSeconds(30)).until(() -> total(prefix), sum -> sum >= minimum);
  }

  @Override
  public void close() {
    try (redis) {
      heldResult.complete("post");
      requestThreads.shutdownNow();
      Application.close(context);
    }
  }
}
