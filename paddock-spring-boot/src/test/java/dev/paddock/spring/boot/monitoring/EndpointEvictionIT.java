/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.monitoring;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.HotKeys;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Marks;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Tests evicting one key from the application's own caches with the endpoint's {@code DELETE}. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class EndpointEvictionIT {
  private final RedisServerProcess redis = RedisServerProcess.start();

  @AfterEach
  void stop() {
    redis.close();
  }

  private static String delete(Instance app, String cache, String key) {
    var response =
        new PaddockEndpoint(app.context.getBeanFactory(), HotKeys.create(), List::of)
            .invalidate(cache, key, null, null);
    return response.getStatus() + " " + response.getBody();
  }

  @Test
  void delete_unreadableValueInACacheNotYetUsed_evictsOnlyThatKey() {
    try (Instance app = new Instance(redis.port(), ADOPTED)) {
      redis.console().command("MSET", "books::1", "wrong", "books::2", "right");

      assertThat(delete(app, "books", "1")).startsWith("204");

      assertThat(Marks.otherKeys(redis.console())).containsOnly("books::2");
    }
  }

  @Test
  void delete_ofAKeyAsTheReportShowsIt_evictsIt_andAKeyThatBeginsLikeThePrefix() {
    try (Instance app = new Instance(redis.port(), ADOPTED)) {
      redis.console().command("MSET", "books::1", "a", "books::books::2", "b", "books::3", "c");

      assertThat(delete(app, "books", "books::1")).startsWith("204");
      assertThat(delete(app, "books", "books::2")).startsWith("204");

      assertThat(Marks.otherKeys(redis.console())).containsOnly("books::3");
    }
  }

  @Test
  void delete_leavesOnlyMarksInRedis_andDiscardsAnInFlightLoad() {
    try (Instance app = new Instance(redis.port(), ADOPTED)) {
      app.library.find("1", () -> "wrong");
      app.awaitIdle();
      HeldQuery query = new HeldQuery(() -> "wrong");
      var load = Library.later(() -> app.library.find("2", query));
      query.awaitRuns(1);

      assertThat(delete(app, "books", "1")).startsWith("204");
      assertThat(delete(app, "books", "2")).startsWith("404");

      query.release();
      load.join();
      app.awaitIdle();
      assertThat(Marks.otherKeys(redis.console())).isEmpty();
    }
  }

  @Test
  void delete_onPaddocksCacheWithAColonInItsName_evictsTheKeyAndGets204() {
    try (Instance app = new Instance(redis.port())) {
      app.cache("shop:books").put("1", "wrong");

      assertThat(delete(app, "shop:books", "1")).startsWith("204");

      assertThat(app.cache("shop:books").get("1")).isNull();
    }
  }

  @Test
  void delete_whenTheRedisAclDeniesDel_gets503() {
    try (Instance app = new Instance(redis.port(), ADOPTED)) {
      redis.console().command("SET", "books::1", "wrong");
      redis.console().command("ACL", "SETUSER", "default", "-del", "-unlink");

      assertThat(delete(app, "books", "1")).startsWith("503");

      redis.console().command("ACL", "SETUSER", "default", "+@all");
    }
  }

  @Test
  void delete_ofAKeyStoredUnderATenantsPrefix_gets404MentioningTenants() {
    var prefixed =
        RedisCacheConfiguration.defaultCacheConfig()
            .computePrefixWith(name -> Library.TENANT.get() + ":");
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.manager(
                factory -> RedisCacheManager.builder(factory).cacheDefaults(prefixed).build()))) {
      redis.console().command("SET", "north:1", "wrong");

      assertThat(delete(app, "books", "1")).startsWith("404").contains("tenant");
    }
  }

  @Test
  void valueBehindACustomWriter_isEvicted() {
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.manager(
                factory -> RedisCacheManager.builder(new TemplateWriter(factory)).build()))) {
      app.library.find("1", () -> "wrong");

      assertThat(delete(app, "books", "1")).startsWith("204");

      assertThat(app.library.find("1", () -> "right")).isEqualTo("right");
    }
  }

  @Test
  void delete_onACustomCacheOrCacheAside_gets400WithTheReason() {
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.manager(
                factory -> new HomeMade.Manager(name -> new HomeMade.InHash(name, factory))),
            "paddock.defaults.coordinate=true")) {
      app.library.find("1", () -> "Tides");
      app.context
          .getBean(CacheAsideFactory.class)
          .create("names", app.context.getBean(StringRedisTemplate.class))
          .get("1", () -> "Ann");

      assertThat(delete(app, "books", "1")).startsWith("400").contains("coordinated");
      assertThat(delete(app, "names", "1")).startsWith("400").contains("cache-aside");
    }
  }
}
