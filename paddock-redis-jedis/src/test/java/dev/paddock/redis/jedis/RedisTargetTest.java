/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.redis.internal.Redactor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.HostAndPort;

final class RedisTargetTest {
  @Test
  void uri_withAllParts_isParsed() {
    RedisTarget target =
        RedisTarget.parse("REDISS://us%2Fer:hun%2Fter22@h:7000/3?clientName=shop&verifyPeer=NONE");

    assertThat(target.hosts()).containsExactly(new HostAndPort("h", 7000));
    assertThat(target.primaryName()).isNull();
    assertThat(target.cluster()).isFalse();
    assertThat(target.clientConfig().getUser()).isEqualTo("us/er");
    assertThat(target.clientConfig().getPassword()).isEqualTo("hun/ter22");
    assertThat(target.clientConfig().getDatabase()).isEqualTo(3);
    assertThat(target.clientConfig().getClientName()).isEqualTo("shop");
    assertThat(target.clientConfig().isSsl() || target.clientConfig().getSslOptions() != null)
        .isTrue();
  }

  @Test
  void uri_minimal_getsDefaults() {
    RedisTarget target = RedisTarget.parse("redis://under_score");

    assertThat(target.hosts()).containsExactly(new HostAndPort("under_score", 6379));
    assertThat(target.clientConfig().getPassword()).isNull();
    assertThat(target.clientConfig().getSslOptions()).isNull();
    assertThat(target.toString()).isEqualTo("Redis at under_score:6379");
    assertThat(RedisTarget.parse("redis://:a+b@[::1]:1").clientConfig().getPassword())
        .isEqualTo("a+b");
    assertThat(RedisTarget.parse("redis://:x@[::1]:1").toString()).isEqualTo("Redis at [::1]:1");
    assertThat(RedisTarget.parse("redis://only-a-password@h").clientConfig().getPassword())
        .isEqualTo("only-a-password");
  }

  @Test
  void sentinelUri_yieldsSentinelsAndPrimaryName() {
    RedisTarget target = RedisTarget.parse("redis-sentinel://app:secret@s1,s2:26380/1#mymaster");

    assertThat(target.hosts())
        .containsExactly(new HostAndPort("s1", 26379), new HostAndPort("s2", 26380));
    assertThat(target.primaryName()).isEqualTo("mymaster");
    assertThat(target.clientConfig().getPassword()).isEqualTo("secret");
    assertThat(target.sentinelConfig().getPassword()).isNull();
    assertThat(target.toString()).isEqualTo("Redis at mymaster of the Sentinels s1:26379,s2:26380");
  }

  @Test
  void nodes_ofACluster_shareTheirCredentials() {
    RedisTarget target = RedisTarget.parse("redis://app:se@cret,x@n1:1,n2:2");

    assertThat(target.cluster()).isTrue();
    assertThat(target.hosts()).containsExactly(new HostAndPort("n1", 1), new HostAndPort("n2", 2));
    assertThat(target.clientConfig().getPassword()).isEqualTo("se@cret,x");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "sesame",
        "http://sesame",
        "redis://:sesame@",
        "redis://:sesame@h:0",
        "redis://:sesame@h:70000",
        "redis://:sesame@h:x",
        "redis://:sesame@h/x",
        "redis://:sesame@h#x",
        "redis://:sesame@h?x=y",
        "redis://:sesame@h?timeout=1",
        "redis://:sesame@h?libraryName=x",
        "rediss://:sesame@h?verifyPeer=perhaps",
        "redis://:ses%zzame@h",
        "redis://:ses/ame@h",
        "redis://:sesame@h1,h2/1",
        "redis://:sesame@h1,,h2",
        "redis-sentinel://:sesame@h1",
        "redis-sentinel://:sesame@h1#na me"
      })
  void malformedUri_isRejectedWithoutPrintingThePassword(String uri) {
    assertThatThrownBy(() -> JedisRedis.connect(uri))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("malformed Redis URI")
        .hasMessageNotContaining("sesame")
        .hasMessageNotContaining("ses/ame");
  }

  @Test
  void passwordFromTheUri_isRedactedInMessages() {
    Redactor secrets = RedisTarget.parse("redis://:hun%2Fter22@h").newRedactor();

    assertThat(secrets.redact("it says hun/ter22")).isEqualTo(Redactor.REDACTED_MESSAGE);
  }

  @Test
  void connectionAndThreadLimits_belowOne_areRejected() {
    assertThatThrownBy(() -> JedisRedis.connect("redis://h").connectionsMax(0))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("connectionsMax must be at least 1, is 0");
    assertThatThrownBy(() -> JedisRedis.connect("redis://h").threadsMax(0))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("threadsMax must be at least 1, is 0");
  }
}
