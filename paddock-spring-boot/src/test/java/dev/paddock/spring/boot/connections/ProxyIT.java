/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.assertHerdLoadsOnce;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.ExtensionOutcome;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.internal.actuator.PaddockHealth;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import dev.paddock.testkit.internal.Twemproxy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.core.StringRedisTemplate;

/**
 * Applications behind twemproxy, which closes a connection on a command that it does not support.
 */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ProxyIT {
  private static final String OBSERVE = "paddock.defaults.protection=observe";
  private static final Duration TTL = Duration.ofMinutes(10);

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final Queue<String> sent = new ConcurrentLinkedQueue<>();
  private RedisServerProcess redis;
  private CloudRedisProxy recorder;

  @BeforeEach
  void startProxy(@TempDir Path folder) throws IOException {
    redis = closing(RedisServerProcess.start());
    recorder = closing(new CloudRedisProxy(closing(new Twemproxy(redis.port(), folder)).port()));
    // The recording proxy has one thread per connection, so a thread identifies a connection.
    Set<Thread> subscribers = ConcurrentHashMap.newKeySet();
    recorder.commandRewriter =
        words -> {
          if (words.get(0).matches("HELLO|CLIENT")) {
            // Reject the handshake commands here. A real application would turn them off, but the
            // setting differs between client versions.
            return List.of("EVAL", "return {err = 'ERR unknown command'}", "1", "any");
          }
          if (words.get(0).equals("SUBSCRIBE")) {
            subscribers.add(Thread.currentThread());
          }
          // Ignore the UNSUBSCRIBE that a failed subscription may send just before its socket
          // closes.
          if (!words.get(0).equals("UNSUBSCRIBE")
              || !subscribers.contains(Thread.currentThread())) {
            sent.add(words.get(0));
          }
          return words;
        };
  }

  @AfterEach
  void closeAll() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private <T extends AutoCloseable> T closing(T resource) {
    opened.push(resource);
    return resource;
  }

  private Instance start(String client, String property) {
    return closing(
        new Instance(
            recorder.port(), ADOPTED, "spring.data.redis.client-type=" + client, property));
  }

  /** Mixes cache calls with increments, which a client that reconnects would send twice. */
  private void assertWorks(Instance app) {
    redis.console().command("FLUSHALL");
    StringRedisTemplate template = app.context.getBean(StringRedisTemplate.class);
    for (int visit = 1; visit <= 8; visit++) {
      String id = "" + visit;
      assertThat(app.library.find(id, () -> "loaded")).isEqualTo("loaded");
      assertThat(template.opsForValue().increment("visits")).isEqualTo(visit);
      eventually(() -> app.cache("books").get(id) != null);
      app.library.save(id, "saved");
      eventually(() -> "saved".equals(app.cache("books").get(id, String.class)));
      app.library.evict(id);
      eventually(() -> app.cache("books").get(id) == null);
    }
    assertThat(redis.console().text("GET", "visits")).isEqualTo("8");
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void unprotectedCaches_sendOnlyTheCommandsOfPlainSpring(String client) {
    assertWorks(start(client, Instance.WITHOUT_PADDOCK));
    List<String> plain = List.copyOf(sent);

    for (String mode : List.of(OBSERVE, "paddock.defaults.protection=off")) {
      sent.clear();
      Instance app = start(client, mode);
      assertThat(PaddockHealth.of(app.context.getBeanFactory()).status()).isEqualTo("UP");
      assertThat(sent).isEmpty();
      assertWorks(app);
      assertThat(sent).isSubsetOf(plain);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void protectionOn_atStartupOrAtRuntime_loadsOnce_usingOnlyCommandsThatProxiesSupport(
      String client) {
    Instance first = start(client, "paddock.defaults.protection=on");
    Instance second = start(client, OBSERVE);
    second.context.getBean(PaddockSwitch.class).setAll(ProtectionMode.ON);

    assertHerdLoadsOnce(Shape.PLAIN, first, second);

    assertWorks(first);
    assertWorks(second);
    var aside =
        first
            .context
            .getBean(CacheAsideFactory.class)
            .create("users", first.context.getBean(StringRedisTemplate.class));
    aside.put("user", "put", TTL);
    aside.deleteAll(List.of("user", "other"));
    assertThat(aside.get("user", TTL, () -> aside.get("other", TTL, () -> "loaded")))
        .isEqualTo("loaded");
    // The proxy does not support SUBSCRIBE, but then closes only the subscriber's own connection.
    assertThat(sent)
        .isSubsetOf(
            "PING", "GET", "SET", "SETEX", "INCR", "DEL", "UNLINK", "EVAL", "EVALSHA", "SUBSCRIBE");
  }

  @Test
  void lock_throughARedisProxyOnJedis_isAcquiredAndRenewed() {
    Instance app = start("jedis", OBSERVE);
    List<ExtensionOutcome> outcomes = new ArrayList<>();

    app.context
        .getBean(LeaseLock.class)
        .runIfAcquired("job", LeaseOptions.defaults(), lease -> outcomes.add(lease.extend()));

    assertThat(outcomes).containsExactly(ExtensionOutcome.EXTENDED);
    assertWorks(app);
  }
}
