/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import dev.paddock.benchmarks.results.FootprintMetric;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.UUID;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** A small Spring application that answers a few calls, prints its footprint and exits. */
public final class FootprintApplication {
  private static final int HITS = 20;
  private static final long PAUSE_MILLIS = 25;

  enum Variant {
    PLAIN,
    PADDOCK,
    LOCK_AND_NEAR_CACHE
  }

  /** Bound as in any Spring Boot application, so that the binder does not count as Paddock's. */
  @ConfigurationProperties("redis")
  record Address(int port) {}

  @Configuration(proxyBeanMethods = false)
  @EnableCaching
  @EnableConfigurationProperties(Address.class)
  static class Beans {
    @Bean
    LettuceConnectionFactory connectionFactory(Address address) {
      return new LettuceConnectionFactory("127.0.0.1", address.port());
    }

    @Bean
    RedisCacheManager cacheManager(RedisConnectionFactory connections) {
      return RedisCacheManager.builder(connections)
          .cacheDefaults(
              RedisCacheConfiguration.defaultCacheConfig().entryTtl(Duration.ofMinutes(10)))
          .build();
    }

    @Bean
    PrometheusMeterRegistry meterRegistry() {
      return new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    }
  }

  static class Service {
    @Cacheable("c1")
    public String find(String key) {
      return key;
    }

    /** Declares the application's other caches. */
    @Cacheable({
      "c2", "c3", "c4", "c5", "c6", "c7", "c8", "c9", "c10", "c11", "c12", "c13", "c14", "c15",
      "c16", "c17", "c18", "c19", "c20", "c21", "c22", "c23", "c24", "c25", "c26", "c27", "c28",
      "c29", "c30"
    })
    public String findElsewhere(String key) {
      return key;
    }
  }

  static class Job {
    @Leased(value = "footprint", whenHeld = Leased.WhenHeld.SKIP)
    public void run() {}
  }

  private FootprintApplication() {}

  /** Takes a {@link Variant} and Redis's port. Prints a line with each metric and its value. */
  public static void main(String[] args) throws IOException, InterruptedException {
    Variant variant = Variant.valueOf(args[0]);
    System.setProperty("redis.port", args[1]);
    try (var context = new AnnotationConfigApplicationContext()) {
      context.register(Beans.class, Service.class);
      if (variant == Variant.LOCK_AND_NEAR_CACHE) {
        System.setProperty("paddock.caches.c1.near-max-entries", "1000");
        context.register(Job.class);
      }
      if (variant != Variant.PLAIN) {
        context.register(PaddockAutoConfiguration.class);
      }
      context.refresh();
      measure(context).forEach((metric, value) -> System.out.println(metric + " " + value));
    }
  }

  private static Map<FootprintMetric, Double> measure(AnnotationConfigApplicationContext context)
      throws IOException, InterruptedException {
    Service service = context.getBean(Service.class);
    String key = UUID.randomUUID().toString();
    service.find(key);
    Duration cpu = ProcessHandle.current().info().totalCpuDuration().orElseThrow();

    context.getBeanProvider(Job.class).ifAvailable(Job::run);
    // Spread the hits out, so that the near cache has time to connect.
    for (int i = 0; i < HITS; i++) {
      Thread.sleep(PAUSE_MILLIS);
      service.find(key);
    }
    System.gc();

    Map<FootprintMetric, Double> values = new EnumMap<>(FootprintMetric.class);
    values.put(FootprintMetric.CPU, (double) cpu.toMillis());
    values.put(
        FootprintMetric.CLASSES,
        (double) ManagementFactory.getClassLoadingMXBean().getLoadedClassCount());
    values.put(
        FootprintMetric.THREADS, (double) ManagementFactory.getThreadMXBean().getThreadCount());
    values.put(FootprintMetric.RESIDENT_MEMORY, residentKibibytes() / 1024.0);
    String scrape = context.getBean(PrometheusMeterRegistry.class).scrape();
    values.put(
        FootprintMetric.SERIES,
        (double) scrape.lines().filter(line -> line.startsWith("paddock_")).count());
    return values;
  }

  /** Asks Linux, or else {@code ps}, which a container may lack. */
  private static long residentKibibytes() throws IOException {
    Path status = Path.of("/proc/self/status");
    String text;
    if (Files.exists(status)) {
      text =
          Files.readAllLines(status).stream()
              .filter(line -> line.startsWith("VmRSS:"))
              .findAny()
              .orElseThrow();
    } else {
      Process ps =
          new ProcessBuilder("ps", "-o", "rss=", "-p", "" + ProcessHandle.current().pid()).start();
      text = new String(ps.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
    return Long.parseLong(text.replaceAll("\\D", ""));
  }
}
