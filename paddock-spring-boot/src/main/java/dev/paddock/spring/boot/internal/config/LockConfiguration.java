/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.config;

import dev.paddock.LeaseListener;
import dev.paddock.LeaseLock;
import dev.paddock.internal.OptionWording;
import dev.paddock.spring.boot.internal.ListenerBeans;
import dev.paddock.spring.boot.internal.lock.LazyLeaseLock;
import dev.paddock.spring.boot.internal.redis.FactoryStores;
import dev.paddock.spring.boot.internal.redis.Interception;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.PropertyWording;
import dev.paddock.spring.boot.internal.settings.Typos;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.data.redis.connection.RedisConnectionFactory;

public final class LockConfiguration {
  LockConfiguration() {}

  @Bean
  @ConditionalOnMissingBean(LeaseLock.class)
  @Lazy
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  LazyLeaseLock paddockDefaultLock(
      ListableBeanFactory beans,
      Interception interception,
      PaddockProperties properties,
      ObjectProvider<RedisConnectionFactory> factories) {
    RedisConnectionFactory found =
        properties.getLeases().getUri() == null ? factories.getIfUnique() : null;
    // Unwrap a lazy proxy now, because building the lock later must not look up beans.
    RedisConnectionFactory factory = found == null ? null : interception.unwrap(found);
    return new LazyLeaseLock(
        new ListenerBeans<>(beans, LeaseListener.class),
        factory != null && FactoryStores.locksBorrow(factory, interception),
        listeners -> buildLeaseLock(interception, properties, factory, listeners));
  }

  @Bean(destroyMethod = "close")
  @ConditionalOnMissingBean
  @Lazy
  LeaseLock paddockLeaseLock(LazyLeaseLock lock) {
    return lock.startListenersAndGet();
  }

  private static LeaseLock buildLeaseLock(
      Interception interception,
      PaddockProperties properties,
      @Nullable RedisConnectionFactory factory,
      List<LeaseListener> listeners) {
    LeaseLock.Builder builder =
        LeaseLock.newBuilder().startWithoutStore(!properties.isRequireRedis());
    CacheOptions.applyIfSet("leases.holder", properties.getLeases().getHolder(), builder::holder);
    CacheOptions.applyIfSet(
        "leases.token-epoch", properties.getLeases().getTokenEpoch(), builder::tokenEpoch);
    CacheOptions.applyIfSet(
        "connect-timeout", properties.getConnectTimeout(), builder::connectTimeout);
    CacheOptions.applyIfSet(
        "command-timeout", properties.getCommandTimeout(), builder::commandTimeout);
    listeners.forEach(builder::listener);
    OptionWording wording = new PropertyWording.OfEngine();
    try {
      String uri = properties.getLeases().getUri();
      if (uri == null) {
        builder.store(FactoryStores.forLocks(factory, interception));
      } else {
        setUri(builder, uri, wording);
      }
      return wording.applyWhileBuilding(builder::build);
    } catch (LinkageError e) {
      throw new IllegalStateException(
          "The lock store's client library is missing or too old. A Redis URI in"
              + " paddock.leases.uri needs Lettuce 6.6 or later; without that property, locks"
              + " use the application's connection factory.",
          e);
    }
  }

  private static void setUri(LeaseLock.Builder builder, String uri, OptionWording wording) {
    try {
      Typos.checkResolved(uri);
      builder.store(uri);
    } catch (IllegalArgumentException e) {
      // The message leaves out the URI, which may hold a password.
      throw new InvalidPropertyException(
          "paddock.leases.uri",
          new IllegalArgumentException(wording.reword(String.valueOf(e.getMessage()))));
    }
  }
}
