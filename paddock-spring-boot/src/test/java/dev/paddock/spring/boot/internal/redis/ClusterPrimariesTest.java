/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static org.assertj.core.api.Assertions.assertThat;

import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.convert.Converters;

final class ClusterPrimariesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1 | master - 0 0 1 connected 0-99",
        "1 | master - 0 0 1 connected",
        "1 | master,fail - 0 0 1 disconnected 0-99",
        "0 | master,fail - 0 0 1 disconnected",
        "0 | master,fail - 0 0 1 connected",
        "0 | master,noaddr - 0 0 1 disconnected",
        "0 | slave b 0 0 1 connected"
      })
  void primary_isSkippedOnlyIfUnreachableAndWithoutSlots(int expected, String state) {
    MethodInterceptor nodes =
        call -> Converters.toSetOfRedisClusterNodes("a 127.0.0.1:7000@17000 " + state);

    assertThat(ClusterPrimaries.of(ProxyFactory.getProxy(RedisClusterConnection.class, nodes)))
        .hasSize(expected);
  }
}
