/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Paddock;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.testkit.InMemoryRedis;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

final class AdoptedOptionsTest {
  /** Returns the options of a cache that is fresh for 1m and stale for 3m, with one change. */
  private static AdoptedOptions optionsWith(String property, String value) {
    Map<String, String> settings = new HashMap<>();
    settings.put("paddock.caches.posts.time-to-live", "1m");
    settings.put("paddock.caches.posts.serve-stale-for", "3m");
    settings.put("paddock.caches.posts." + property, value);
    Binder binder = new Binder(new MapConfigurationPropertySource(settings));
    return new AdoptedOptions("posts", binder.bindOrCreate("paddock", PaddockProperties.class));
  }

  @ParameterizedTest
  @CsvSource({"early-refresh, 0", "early-refresh-at, 1", "always-fresh, false"})
  void serveStaleFor_besideASettingThatIsOff_isAccepted_andStartsNoEarlyRefresh(
      String property, String value) {
    AdoptedOptions options = optionsWith(property, value);
    StoreFactory store =
        (env, storeOptions) -> AdoptedForm.open(new InMemoryRedis(env), env, storeOptions);
    try (Paddock paddock = Paddock.newBuilder().store(store).build()) {
      var builder = paddock.cache("posts", RawValues.INSTANCE);
      options.applyTo(builder);
      var engine = RawValues.build(builder).configuration();

      assertThat(options.serveStaleError(() -> null)).isNull();
      assertThat(options.serveStaleFor()).isEqualTo(Duration.ofMinutes(3));
      assertThat(options.refreshesEarly()).isFalse();
      assertThat(engine.serveStaleFor()).isZero();
      assertThat(options.effectiveSettings(engine, false, true, false))
          .containsEntry("time-to-live", "PT1M")
          .containsEntry("serve-stale-for", "PT3M");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "early-refresh, 1, so does paddock.caches.posts.early-refresh. Remove one of them",
    "early-refresh-at, 0.5, so does paddock.caches.posts.early-refresh-at. Remove one of them",
    "always-fresh, true, it contradicts paddock.caches.posts.always-fresh",
    "serve-stale-for, -1s, it must be from 0 to 10 years",
    "serve-stale-for, 3651d, it must be from 0 to 10 years"
  })
  void serveStaleFor_inConflictOrOutOfRange_isAnError_andKeepsTheTtl(
      String property, String value, String message) {
    AdoptedOptions options = optionsWith(property, value);

    assertThat(options.serveStaleError(() -> null))
        .hasMessageStartingWith("paddock.caches.posts.serve-stale-for = ")
        .hasMessageContaining(message);
    assertThat(options.serveStaleFor()).isZero();
  }

  @Test
  void serveStaleFor_ofZero_changesNothing() {
    AdoptedOptions options = optionsWith("serve-stale-for", "0");

    assertThat(options.serveStaleError(() -> "the cache has time-to-idle")).isNull();
    assertThat(options.refreshesEarly()).isFalse();
    assertThat(options.serveStaleFor()).isZero();
  }
}
