/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import dev.paddock.spring.boot.PaddockAutoConfiguration;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Transports;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.ClientResourcesBuilderCustomizer;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.data.redis.core.StringRedisTemplate;

/** A Spring Boot application with a {@link Shop}. Configure it, and then start it. */
public final class Application implements AutoCloseable {
  final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
  private final Map<String, Object> properties = new HashMap<>();
  private final List<Class<?>> configurations =
      new ArrayList<>(
          List.of(
              AopAutoConfiguration.class,
              CacheAutoConfiguration.class,
              PaddockAutoConfiguration.class));

  Application with(String property, String value) {
    properties.put(property, value);
    return this;
  }

  Application withRedis(String url, NameServer names) {
    configurations.add(DataRedisAutoConfiguration.class);
    // Fix the pools' sizes, so that the number of threads does not depend on the machine.
    ClientResourcesBuilderCustomizer resources =
        builder ->
            builder
                .addressResolverGroup(names.resolvers)
                .ioThreadPoolSize(2)
                .computationThreadPoolSize(2);
    context.registerBean(ClientResourcesBuilderCustomizer.class, () -> resources);
    // Lettuce's default of a minute would outlast every fault.
    return with("spring.data.redis.timeout", "1s")
        .with("spring.data.redis.url", url)
        .with("spring.cache.type", "redis");
  }

  Application start() {
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("test", properties));
    context.register(Shop.class);
    context.register(
        AutoConfigurations.getClasses(
            AutoConfigurations.of(configurations.toArray(Class<?>[]::new))));
    context.refresh();
    return this;
  }

  Shop shop() {
    return context.getBean(Shop.class);
  }

  /** Waits until the application's own template gets a reply. A hung connect has no timeout. */
  void awaitTemplate() {
    StringRedisTemplate template = context.getBean(StringRedisTemplate.class);
    RealIncident.eventually(
        "the application's own template works",
        () -> {
          inBackground(() -> template.opsForValue().increment("visits")).get(30, TimeUnit.SECONDS);
          return true;
        });
  }

  void awaitLock() {
    RealIncident.eventually(
        "a lock works",
        () -> {
          shop().lock("probe-" + System.nanoTime());
          return true;
        });
  }

  /** Starts Lettuce's I/O threads and opens their DNS sockets, which stay until the close. */
  void startIoThreads() {
    ClientResources resources = context.getBean(ClientResources.class);
    for (var thread :
        resources.eventLoopGroupProvider().allocate(Transports.eventLoopGroupClass())) {
      thread
          .submit(() -> resources.addressResolverGroup().getResolver(thread))
          .syncUninterruptibly();
    }
  }

  /**
   * Keeps Lettuce's I/O threads until its timer has stopped. A refused reconnect leaves a handshake
   * timeout behind, and Netty logs an error if that fires after the threads have ended.
   */
  void keepIoThreads() {
    context
        .getBeanProvider(ClientResources.class)
        .ifAvailable(
            each -> each.eventLoopGroupProvider().allocate(Transports.eventLoopGroupClass()));
  }

  static CompletableFuture<?> inBackground(Runnable call) {
    return CompletableFuture.runAsync(call, task -> new Thread(task).start());
  }

  @Override
  public void close() {
    close(context);
  }

  /** Closes a context so that each socket that stays open is Paddock's. */
  public static void close(AnnotationConfigApplicationContext context) {
    if (context.isActive()) {
      context.getBeanProvider(ClientResources.class).ifAvailable(Application::closeResolvers);
    }
    context.close();
  }

  /**
   * On Netty 4.2, the application's own threads may leave their DNS sockets open, without Paddock
   * too.
   */
  private static void closeResolvers(ClientResources resources) {
    var provider = resources.eventLoopGroupProvider();
    var threads = provider.allocate(Transports.eventLoopGroupClass());
    for (var thread : threads) {
      thread
          .submit(() -> resources.addressResolverGroup().getResolver(thread).close())
          .syncUninterruptibly();
    }
    var _ = provider.release(threads, 0, 2, TimeUnit.SECONDS);
  }
}
