/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import dev.paddock.redis.lettuce.internal.ReplyGuards;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.SpringInternals.FieldReference;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Listens to the client of each connection factory bean, before other post-processors can wrap it.
 * A Lettuce client also gets its {@link ReplyGuards} here. The bean stays the same object.
 */
public final class ClientWatcher implements BeanPostProcessor, PriorityOrdered, SmartLifecycle {
  private static final Log log = Logs.of(ClientWatcher.class);

  private final DirectDeletes deletes;
  private final BiConsumer<WatchedCommand, List<String>> listener = this::onCommand;

  /** Weak, because a scope can create any number of factories. */
  private final Set<RedisConnectionFactory> factories =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private volatile boolean running;

  public ClientWatcher(Supplier<List<AdoptedStore>> stores) {
    this.deletes = new DirectDeletes(stores);
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof RedisConnectionFactory factory) {
      watch(factory);
    }
    return bean;
  }

  /**
   * Watches a cache's factory, which need not be a bean. Returns the name of its client if that
   * cannot be watched, and otherwise null. A custom factory is taken to delegate to watched beans.
   */
  public @Nullable String watchOrNameClient(RedisConnectionFactory factory) {
    String client = unwatchableClient(factory);
    return client != null || watch(factory) ? client : "its Redis client";
  }

  /**
   * Returns a quick check that watches a factory's client if it is new. Spring announces only the
   * restart of a whole context, so each cache call runs this check.
   */
  public Runnable newRestartCheck(RedisConnectionFactory factoryOrProxy) {
    var factory = (RedisConnectionFactory) SpringInternals.unwrapProxy(factoryOrProxy);
    List<FieldReference> fields = SpringInternals.clientFields(factory);
    AtomicReference<@Nullable Object> watched = new AtomicReference<>();
    return () -> {
      for (FieldReference field : fields) {
        Object client = field.get();
        if (client != null) {
          if (!client.equals(watched.get()) && !FactoryTraits.isStopped(factory)) {
            watch(factory);
            watched.set(client);
          }
          return;
        }
      }
    };
  }

  private static @Nullable String unwatchableClient(RedisConnectionFactory factory) {
    if (!FactoryTraits.isJedis(factory)) {
      return FactoryTraits.isJedisOrRedisson(factory) ? "Redisson" : null;
    }
    return FactoryTraits.usesJedisPools(factory) ? null : "Jedis without a pool";
  }

  /** Returns false if listening to a Lettuce or Jedis client has failed. */
  private synchronized boolean watch(RedisConnectionFactory factoryOrProxy) {
    var factory = (RedisConnectionFactory) SpringInternals.unwrapProxy(factoryOrProxy);
    boolean isLettuce = FactoryTraits.isLettuce(factory);
    // Leave a lazy or scoped proxy alone. Its targets come here when they are created.
    if (factory instanceof Advised || !(isLettuce || FactoryTraits.isJedis(factory))) {
      return true;
    }
    factories.add(factory);
    if (FactoryTraits.isStopped(factory)) {
      return true;
    }
    try {
      if (!isLettuce) {
        return JedisPoolTap.attach(factory, listener);
      }
      ReplyGuards.install(((LettuceConnectionFactory) factory).getRequiredNativeClient());
      return LettuceTap.attach(factory, listener);
    } catch (IllegalAccessException | RuntimeException | LinkageError e) {
      log.debug("Cannot watch the client of a connection factory", e);
      return false;
    }
  }

  private void onCommand(WatchedCommand command, List<String> arguments) {
    try {
      deletes.onCommand(command, command.ranges(arguments));
    } catch (RuntimeException | LinkageError e) {
      // The application's command must go ahead.
      log.debug("Cannot pass on a " + command, e);
    }
  }

  /** Listens again, because a factory creates a new client whenever it starts. */
  @Override
  public void start() {
    for (RedisConnectionFactory factory : factories.toArray(new RedisConnectionFactory[0])) {
      watch(factory);
    }
    running = true;
  }

  @Override
  public void stop() {
    running = false;
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** Starts just after the connection factories. */
  @Override
  public int getPhase() {
    return 1;
  }

  @Override
  public int getOrder() {
    return Ordered.LOWEST_PRECEDENCE;
  }
}
