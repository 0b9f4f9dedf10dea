/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheAside;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a put sends only the application's own SET. It also revokes leases only if the new
 * value alone cannot keep a load in progress from storing an older one, as with a short TTL.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class PlainPutIT {
  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  private Instance start(String client, Duration ttl) {
    return new Instance(
        redis.port(),
        ADOPTED,
        "spring.data.redis.client-type=" + client,
        "spring.cache.redis.time-to-live=" + ttl);
  }

  /**
   * Puts through an annotation, a cache-aside and a pipeline, as if loads were in progress. Each
   * value first gets both leases that a load can hold: on its own key, and on the substitute
   * (signal) key that Paddock leases if it cannot store the value itself.
   */
  private void putDuringLoads(Instance app, Duration ttl) {
    redis.console().command("FLUSHALL");
    for (String name : List.of("books::1", "aside", "pipelined")) {
      KeyRange key = new KeyRange(name, false);
      redis.console().command("SET", AdoptedForm.leaseKey(key.bytes()), "a load");
      redis
          .console()
          .command("SET", AdoptedForm.leaseKey(key.toggleSignalPrefix().bytes()), "a load");
    }
    CacheAside<String, String> aside = Templates.aside(app, Templates.plain(app));
    app.library.save("1", "new");
    aside.put("aside", "new", ttl);
    Templates.inPipeline(Templates.plain(app), () -> aside.put("pipelined", "new", ttl));
    eventually(
        () -> redis.console().command("EXISTS", "books::1", "aside", "pipelined").equals(3L));
  }

  private List<?> leases() {
    return (List<?>) redis.console().command("KEYS", "pdk:adopted:*");
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void putWithALongTtl_leavesRunningLoadsTheirLeases_untilARedisTemplateSubclassIsUsed(
      String client) {
    Duration ttl = Duration.ofMinutes(1);
    try (Instance app = start(client, ttl)) {
      for (ProtectionMode mode : List.of(ProtectionMode.OFF, ProtectionMode.ON)) {
        app.context.getBean(PaddockSwitch.class).setAll(mode);
        putDuringLoads(app, ttl);
        assertThat(leases()).as("%s", mode).hasSize(6);
      }

      Templates.aside(app, Templates.intercepted(app)).delete("other");
      putDuringLoads(app, ttl);
      assertThat(leases()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void putWithAShortTtl_revokesTheLeasesOfAllInFlightLoads(String client) {
    Duration ttl = Instance.SHORT_TTL;
    try (Instance app = start(client, ttl)) {
      putDuringLoads(app, ttl);
      assertThat(leases()).isEmpty();
    }
  }
}
