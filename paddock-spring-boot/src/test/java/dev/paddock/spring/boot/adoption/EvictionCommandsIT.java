/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheAside;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.redis.PipelinedDeletes;
import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.connection.ReactiveRedisConnectionFactory;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.ReactiveStringRedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Tests the size, the order and the round trips of the commands that delete adopted values. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class EvictionCommandsIT {
  private static final List<String> KEYS = List.of("user:1", "user:2", "user:3");

  private static RedisServerProcess server;
  private static RedisCommands redis;
  private static FaultProxy proxy;
  private static Instance app;
  private static CacheAside<String, String> users;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    redis = server.console();
    proxy = FaultProxy.to(server.port());
    app = new Instance(proxy.port(), Instance.ADOPTED);
    users = usersOf(app);
    users.get("opens the blocking connection", () -> "and waits for the engine");
    app.cache("books").evict("opens the connection for background writes");
  }

  @AfterAll
  static void stop() {
    app.close();
    proxy.close();
    server.close();
  }

  @BeforeEach
  void storeValues() {
    app.awaitIdle();
    redis.command("FLUSHALL");
    KEYS.forEach(key -> redis.command("SET", key, "old"));
  }

  private static CacheAside<String, String> usersOf(Instance instance) {
    return instance
        .context
        .getBean(CacheAsideFactory.class)
        .create("users", instance.context.getBean(StringRedisTemplate.class));
  }

  private static boolean exists(String key) {
    return redis.command("EXISTS", key).equals(1L);
  }

  private static boolean isMarked(String key) {
    return redis.command("GET", AdoptedForm.leaseKey(key.getBytes(UTF_8))) instanceof byte[] text
        && new String(text, UTF_8).equals("E");
  }

  @Test
  void eviction_sendsAtMost300Bytes() {
    redis.command("CONFIG", "RESETSTAT");
    for (int id = 100; id < 200; id++) {
      app.cache("books").evict(id);
    }
    app.awaitIdle();

    String bytes =
        redis.text("INFO", "stats").replaceFirst("(?s).*total_net_input_bytes:(\\d+).*", "$1");
    assertThat(Long.parseLong(bytes) / 100).isLessThanOrEqualTo(300);
    assertThat(isMarked("books::199")).isTrue();
  }

  @Test
  void backgroundEviction_afterScriptFlush_doesNotDeleteTheTemplatesNextWrite() {
    Instance.assumeBackgroundPuts();
    redis.command("SCRIPT", "FLUSH");
    var template =
        new ReactiveStringRedisTemplate(app.context.getBean(ReactiveRedisConnectionFactory.class));

    CompletableFuture<Boolean> written;
    redis.command("CLIENT", "PAUSE", 600_000, "WRITE");
    try {
      app.cache("books").evict("1");
      written = template.opsForValue().set("books::1", "new").toFuture();
    } finally {
      redis.command("CLIENT", "UNPAUSE");
    }
    written.join();
    app.awaitIdle();

    assertThat(redis.text("GET", "books::1")).isEqualTo("new");
  }

  @Test
  void deleteAll_deletesAndMarksItsKeys_beforeAnyReply() {
    CompletableFuture<Boolean> deleted;
    proxy.blackHoleDown(true);
    try {
      deleted =
          later(() -> {
            users.deleteAll(KEYS);
            return true;
          });
      eventually(() -> KEYS.stream().allMatch(key -> !exists(key) && isMarked(key)));
    } finally {
      proxy.healByCut();
    }
    deleted.join();
  }

  @Test
  void deleteAheadOfACommandThatTimesOut_isNotSentAfterTheReconnect() {
    Supplier<String> timeout =
        () -> {
          throw new QueryTimeoutException("no reply");
        };
    try (RedisConnection connection =
        app.context.getBean(RedisConnectionFactory.class).getConnection()) {
      byte[][] keys = {"user:1".getBytes(UTF_8)};
      proxy.blackHoleUp(true);
      try {
        assertThatThrownBy(() -> PipelinedDeletes.deleteAheadOf(connection, keys, timeout))
            .isInstanceOf(QueryTimeoutException.class);
      } finally {
        proxy.healByCut();
      }

      assertThat(connection.keyCommands().exists(keys[0])).isTrue();
    }
  }

  @Test
  void deleteAll_onAFullRedis_deletesItsKeysAndLeavesNoMark() {
    redis.command("CONFIG", "SET", "maxmemory", 1);
    try {
      users.deleteAll(KEYS.subList(0, 2));
      users.delete(KEYS.getLast());
    } finally {
      redis.command("CONFIG", "SET", "maxmemory", 0);
    }

    assertThat(redis.command("DBSIZE")).isEqualTo(0L);
  }

  @Test
  void deleteAll_withoutScripts_stillDeletesItsKeys() {
    // Use another instance, because a refusal stops it from sending scripts for a while.
    try (Instance refused = new Instance(server.port(), Instance.ADOPTED)) {
      redis.command("ACL", "SETUSER", "default", "-eval");
      usersOf(refused).deleteAll(KEYS);
    } finally {
      redis.command("ACL", "SETUSER", "default", "+eval");
    }

    assertThat(redis.command("DBSIZE")).isEqualTo(0L);
  }
}
