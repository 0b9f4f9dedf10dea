/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.redis.FactoryAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.util.DigestUtils;

/**
 * Gives each connection factory a name that is the same in every instance of the application: its
 * bean name, or else a digest of its address.
 *
 * <p>Stored rows carry the digest of the address that a factory's getter reports, which may be an
 * unused default. A factory keeps that name if it is the only one to report that address at
 * startup. Any other is named after its real address.
 */
final class FactoryNames {
  private final ConfigurableListableBeanFactory beans;
  private final Map<String, Set<String>> realNamesByReportedName = new HashMap<>();

  FactoryNames(ConfigurableListableBeanFactory beans, List<RedisConnectionFactory> atStartup) {
    this.beans = beans;
    for (RedisConnectionFactory factory : atStartup) {
      if (beanName(factory) == null) {
        realNamesByReportedName
            .computeIfAbsent(
                digest(FactoryAddress.reportedStandalone(factory)), name -> new HashSet<>())
            .add(digest(FactoryAddress.standaloneOrDefault(factory)));
      }
    }
  }

  String nameOf(RedisConnectionFactory factory) {
    String beanName = beanName(factory);
    if (beanName != null) {
      return beanName;
    }
    String reported = digest(FactoryAddress.reportedStandalone(factory));
    String real = digest(FactoryAddress.standaloneOrDefault(factory));
    return Set.of(real).equals(realNamesByReportedName.get(reported)) ? reported : real;
  }

  @SuppressWarnings("ReferenceEquality") // Compares beans by identity.
  private @Nullable String beanName(RedisConnectionFactory factory) {
    for (String name : beans.getBeanNamesForType(RedisConnectionFactory.class, false, false)) {
      if (beans.containsSingleton(name)
          && SpringInternals.unwrapProxy(beans.getBean(name))
              == SpringInternals.unwrapProxy(factory)) {
        return name;
      }
    }
    return null;
  }

  private static String digest(@Nullable RedisStandaloneConfiguration server) {
    return server != null
        ? DigestUtils.md5DigestAsHex(
            (server.getHostName() + ":" + server.getPort() + "/" + server.getDatabase())
                .getBytes(UTF_8))
        : "redis";
  }
}
