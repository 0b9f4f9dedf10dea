/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.RedisCredentialsProvider.ImmediateRedisCredentialsProvider;
import io.lettuce.core.StaticCredentialsProvider;
import org.junit.jupiter.api.Test;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

final class FactoryLoginTest {
  /**
   * Unless the credentials provider is an {@code ImmediateRedisCredentialsProvider}, Lettuce needs
   * the common ForkJoinPool to reconnect. A busy pool would then keep a lock's connection down.
   */
  @Test
  void immediateProviderOfTheApplication_staysImmediate() {
    var factory =
        new LettuceConnectionFactory(
            new RedisStandaloneConfiguration(),
            LettuceClientConfiguration.builder()
                .redisCredentialsProviderFactory(
                    new RedisCredentialsProviderFactory() {
                      @Override
                      public RedisCredentialsProvider createCredentialsProvider(
                          RedisConfiguration unused) {
                        return new StaticCredentialsProvider(null, "secret".toCharArray());
                      }
                    })
                .build());

    assertThat(FactoryLogin.of(factory, factory, false))
        .isInstanceOfSatisfying(
            ImmediateRedisCredentialsProvider.class,
            login ->
                assertThat(login.resolveCredentialsNow().getPassword())
                    .isEqualTo("secret".toCharArray()));
  }
}
