/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.CacheManager;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Tests which of the keys in a template's commands count as a cache's. */
@Tag("ci")
@Timeout(120)
final class WatchedKeysIT {
  private static final String NO_PREFIX = "spring.cache.redis.use-key-prefix=false";

  /** A hedged load would repair the key, even if Paddock had missed the command. */
  private static final String NO_HEDGES = "paddock.defaults.adaptive-waiting=false";

  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  private List<?> keys(String pattern) {
    return (List<?>) redis.console().command("KEYS", pattern);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commandsOnOtherKeys_leaveNoMarks(boolean prefixed) {
    try (Instance app =
        new Instance(redis.port(), ADOPTED, "spring.cache.redis.use-key-prefix=" + prefixed)) {
      app.library.find("1", () -> "Tides");
      app.awaitIdle();
      redis.console().command("FLUSHALL");
      StringRedisTemplate template = Templates.plain(app);

      List.of("rate:1", "lock:books:7", "lock:books::7", "ebooks::7").forEach(template::delete);
      template.hasKey("session:abc");
      template.keys("session:*");
      app.awaitIdle();

      assertThat(keys("*")).isEmpty();
    }
  }

  @Test
  void delete_ofAKeyWithoutPrefixThatIsLoadingHere_stopsTheLoad() {
    try (Instance app = new Instance(redis.port(), ADOPTED, NO_PREFIX, NO_HEDGES)) {
      StringRedisTemplate template = Templates.plain(app);
      var aside = Templates.aside(app, template);

      assertStopsLoad(app, query -> app.library.find("1", query), () -> template.delete("1"));
      assertStopsLoad(
          app,
          query -> aside.get("member:1", Duration.ofHours(1), query::get),
          () -> template.delete("member:1"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"listing", "large delete"})
  void otherCommand_onAKeyWithoutPrefixThatIsLoadingHere_leavesAClearMark(String command) {
    try (Instance app = new Instance(redis.port(), ADOPTED, NO_PREFIX, NO_HEDGES)) {
      HeldQuery query = new HeldQuery(() -> "old");
      var load = later(() -> app.library.find("book:150", query));
      query.awaitRuns(1);
      try {
        if (command.equals("listing")) {
          Templates.plain(app).keys("book:*");
        } else {
          Templates.plain(app).delete(IntStream.range(0, 200).mapToObj(i -> "book:" + i).toList());
        }
        eventually(() -> keys("*books::pdk:cleared").size() == 1);
      } finally {
        query.release();
      }
      load.join();
    }
  }

  @Test
  void delete_withACustomPrefixOnAnInstanceThatHasNotUsedTheCache_stopsTheLoad() {
    var settings = RedisCacheConfiguration.defaultCacheConfig().computePrefixWith(n -> n + "/");
    var manager =
        Instance.manager(
            factory -> RedisCacheManager.builder(factory).cacheDefaults(settings).build());
    try (Instance loading = new Instance(redis.port(), manager, NO_HEDGES);
        Instance deleting = new Instance(redis.port(), manager)) {
      HeldQuery old = new HeldQuery(() -> "old");
      var load = later(() -> loading.library.find("1", old));
      old.awaitRuns(1);
      try {
        Templates.plain(deleting).delete("books/1");
        deleting.awaitIdle();
      } finally {
        old.release();
      }
      load.join();
      loading.awaitIdle();

      assertThat(keys("books/1")).isEmpty();
      assertThat(deleting.context.getBean(CacheManager.class).getCacheNames()).isEmpty();
    }
  }

  private static void assertStopsLoad(Instance app, Function<Query, String> read, Runnable delete) {
    HeldQuery old = new HeldQuery(() -> "old");
    var load = later(() -> read.apply(old));
    old.awaitRuns(1);
    try {
      delete.run();
      app.awaitWrites();
    } finally {
      old.release();
    }
    assertThat(load.join()).isEqualTo("old");
    app.awaitIdle();
    assertThat(read.apply(() -> "new")).isEqualTo("new");
  }
}
