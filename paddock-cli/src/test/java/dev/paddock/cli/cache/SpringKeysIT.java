/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.Ran;
import dev.paddock.redis.internal.store.AdoptedForm;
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

  @ParameterizedTest
  @ValueSource(strings = {"42", "posts::42"})
  void show_printsTheSizeAndTtlOfSpringsValue(String key) {
    SERVER.console().command("EXPIRE", "posts::42", 100_000);
    SERVER.console().command("SET", AdoptedForm.leaseKey("posts::42".getBytes(UTF_8)), "0");

    Ran ran = cache("show posts " + key);

    assertThat(ran.out())
        .contains("posts::42: cached by Spring", "3 bytes", "(TTL)", "no load in progress")
        .doesNotContain("old");
    assertThat(ran.exitCode()).isZero();
    assertThat(Json.read(cache("show posts " + key + " --json").out(), ValueView.Report.class))
        .returns(ValueView.State.FRESH, ValueView.Report::state)
        .returns(3L, ValueView.Report::bytes)
        .returns(null, ValueView.Report::unreadable);
  }

  @Test
  void show_printsTheRunningLoadOfASpringKey_orThatNothingIsStored() {
    String owner = "a".repeat(32);
    long deadline = System.currentTimeMillis() + 1_000_000;
    String record =
        "%s %016x %010d %016d %016d %016d 0 %s"
            .formatted(owner, 1, 1, deadline, 2_000_000, 0, "-".repeat(32));
    SERVER.console().command("SET", AdoptedForm.leaseKey("posts::7".getBytes(UTF_8)), record);

    assertThat(cache("show posts 7").out()).contains("posts::7: nothing", owner + " is loading");
    assertThat(cache("show posts 8").out()).contains("posts::8: nothing", "no load in progress");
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
