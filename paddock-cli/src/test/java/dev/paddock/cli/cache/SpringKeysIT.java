/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.cli.tool.Ran;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the cache commands on keys that Spring's RedisCacheManager wrote. */
@Tag("ci")
final class SpringKeysIT {
  @AutoClose private static final RedisServerProcess SERVER = RedisServerProcess.start();

  private static Ran cache(String arguments) {
    return Ran.run(
        new CacheCommand(), (arguments + " --timeout=1m --redis=" + SERVER.uri()).split(" ", -1));
  }

  @BeforeEach
  void storeSpringValue() {
    SERVER.console().command("ACL", "SETUSER", "default", "+scan", "allkeys");
    SERVER.console().command("FLUSHALL");
    SERVER.console().command("SET", "posts::42", "old");
  }

  @ParameterizedTest
  @CsvSource({
    "invalidate posts 42 --hold-off=1m, 1",
    "invalidate posts 42 --stale --json, 1",
    "invalidate posts 7, 1",
    "invalidate posts :42, 64",
    "invalidate posts --tag=news, 1",
    "invalidate posts --all, 1",
    "invalidate posts --all --delete, 1",
    "show posts 42, 1",
    "show posts 42 --json, 1",
    "watch posts --for=0, 0",
    "watch posts 42 --for=0, 0"
  })
  void cliOnASpringCacheKey_pointsToTheActuatorEndpointAndWritesNothing(
      String arguments, int exitCode) {
    Ran ran = cache(arguments);

    assertThat(ran.all()).contains("posts::42", "Spring", "DELETE /actuator/paddock/posts?key=");
    assertThat(ran.exitCode()).isEqualTo(exitCode);
    assertThat(SERVER.console().text("GET", "posts::42")).isEqualTo("old");
    assertThat(SERVER.console().command("DBSIZE")).isEqualTo(1L);
  }

  @Test
  void invalidate_withoutScanPermission_stillReportsThatTheKeyBelongsToASpringCache() {
    SERVER.console().command("ACL", "SETUSER", "default", "-scan");

    assertThat(cache("invalidate posts 42 --json").out()).contains("SPRING_CACHE");
  }

  @Test
  void withoutPermissionForLeases_showReportsTheDenial() {
    SERVER.console().command("ACL", "SETUSER", "default", "resetkeys", "~posts:*", "~pdk:[^{]*");

    assertThat(cache("show posts 42").all()).contains("NOPERM");
  }

  @Test
  void invalidate_withoutTheKeysPrefix_suggestsThePrefixOptionToAdd() {
    SERVER.console().command("SET", "shop:users::1", "old");

    assertThat(cache("invalidate users 1").out()).contains("add --prefix shop:");
    assertThat(cache("invalidate users 1 --prefix=shop:").out())
        .contains("shop:users::1", "/actuator/paddock/users?key=");
  }

  @Test
  void suggestedOptionsAndUrls_withSpecialCharacters_areShellQuotedAndUrlEncoded() {
    SERVER.console().command("SET", "$shop:plans#1h::1", "old");

    assertThat(cache("invalidate plans#1h 1").out()).contains("add --prefix '$shop:'");
    assertThat(cache("invalidate plans#1h 1 --prefix=$shop:").out())
        .contains("/actuator/paddock/plans%231h?key=", "/actuator/caches/plans%231h");
  }

  @ParameterizedTest
  @ValueSource(strings = {":1", "--all --yes", "--all --delete --yes --keys-with-colons"})
  void paddockCacheNamedLikeASpringCache_isInvalidatedWithoutTouchingSpringKeys(String arguments) {
    try (Paddock paddock = Paddock.connect(SERVER.uri())) {
      Cache<String, String> posts =
          paddock.cache("posts", Codecs.string()).tagLag(Duration.ZERO).build();
      posts.put(":1", "own");

      assertThat(cache("invalidate posts " + arguments).exitCode()).isZero();
      assertThat(posts.getIfPresent(":1")).isNull();
      assertThat(SERVER.console().text("GET", "posts::42")).isEqualTo("old");
    }
  }
}
