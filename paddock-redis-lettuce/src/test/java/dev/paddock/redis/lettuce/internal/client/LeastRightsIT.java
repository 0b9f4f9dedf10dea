/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.ServerRelease;
import dev.paddock.testkit.internal.TransportTesting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Caches work without the permissions that only optional features need. */
@Tag("ci")
final class LeastRightsIT {

  @ParameterizedTest
  @EnumSource(ServerRelease.class)
  void allOperations_withTheMinimalAcl_areAllowed(ServerRelease version) throws Exception {
    try (RedisServerProcess server = version.start()) {
      String uri = LeastRights.grant(server, "cache", LeastRights.line("cache"));
      operations(uri);
      assertThat(HerdIT.herd(uri, LeastRights.PREFIX)).isEqualTo(1);
      assertThat(LeastRights.refused(server)).noneMatch(entry -> !entry.contains("client"));
    }
  }

  private static void operations(String uri) {
    try (Paddock paddock = Paddock.connect(uri)) {
      Cache<String, String> cache =
          paddock
              .<String, String>cache("c", Codecs.string())
              .keyPrefix(LeastRights.PREFIX)
              .serveStaleFor(Duration.ofMinutes(5))
              .coolDown(Duration.ofMillis(1))
              .build();
      assertThat(cache.get("k", key -> "loaded")).isEqualTo("loaded");
      assertThat(cache.getIfPresent("k")).isEqualTo("loaded");
      cache.put("k", "put");
      cache.expire("k");
      assertThat(cache.refresh("k", (key, context) -> "refreshed").join()).isEqualTo("refreshed");
      cache.invalidate("k");
      assertThat(cache.getIfPresent("k")).isNull();
      List<String> several = List.of("a", "b", "c");
      assertThat(cache.getAll(several, (keys, context) -> Map.of("a", "1", "b", "2"))).hasSize(2);
      // The values must come from Redis: by MGET, or by GET if MGET is not permitted.
      assertThat(
              cache.getAll(
                  several,
                  (keys, context) -> {
                    throw new AssertionError("loaded again");
                  }))
          .isEqualTo(Map.of("a", "1", "b", "2"));
      cache.invalidateAll(several);
      assertThat(cache.getIfPresent("a")).isNull();
      assertThatThrownBy(() ->
              cache.get(
                  "failing",
                  key -> {
                    throw new IllegalStateException("no luck");
                  }))
          .hasRootCauseMessage("no luck");
    }
  }

  @ParameterizedTest
  @EnumSource(ServerRelease.class)
  void waiters_withoutPubSubPermission_getTheValueByPolling(ServerRelease version)
      throws Exception {
    try (RedisServerProcess server = version.start()) {
      String uri = LeastRights.grant(server, "deaf", LeastRights.lineWithoutChannels("deaf"));
      operations(uri);
      server.console().command("ACL", "LOG", "RESET");

      Runnable untilHintsAreRefused =
          () ->
              TransportTesting.waitUntil(() ->
                  LeastRights.refused(server).stream()
                      .anyMatch(entry -> entry.contains("subscribe")));

      assertThat(HerdIT.herd(uri, LeastRights.PREFIX, untilHintsAreRefused)).isEqualTo(1);
    }
  }

  @Test
  void keyOutsideTheAclPatterns_invalidateThrowsNoperm_butGetReturnsTheLoadedValue() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      String uri = LeastRights.grant(server, "cache", LeastRights.line("cache"));
      try (Paddock paddock = Paddock.connect(uri)) {
        Cache<String, String> other =
            paddock.<String, String>cache("c", Codecs.string()).keyPrefix("other:").build();
        assertThatThrownBy(() -> other.invalidate("k"))
            .isInstanceOf(StoreException.class)
            .hasMessageContaining("NOPERM");
        assertThat(other.get("k", key -> "loaded here")).isEqualTo("loaded here");
      }
    }
  }
}
