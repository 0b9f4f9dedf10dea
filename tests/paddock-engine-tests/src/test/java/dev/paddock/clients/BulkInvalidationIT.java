/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.Cache;
import dev.paddock.StoreException;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code invalidateAll} with enough keys that one script invalidates many of them. */
final class BulkInvalidationIT extends ClientSuite {
  private static final List<String> KEYS = keys(300);

  private static RedisServerProcess server;

  private final AtomicInteger batchScripts = new AtomicInteger();
  private final AtomicInteger singleScripts = new AtomicInteger();
  private volatile UnaryOperator<List<String>> batchRewriter = words -> words;
  private CloudRedisProxy proxy;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void reset() throws IOException {
    server.console().command("CONFIG", "SET", "maxmemory", "0");
    server.console().command("ACL", "SETUSER", "default", "allkeys", "allchannels", "+@all");
    server.console().command("FLUSHALL");
    proxy = closing(new CloudRedisProxy(server.port()));
    proxy.commandRewriter =
        words -> {
          if (!words.get(0).startsWith("EVAL") || !words.contains("HARD")) {
            return words;
          }
          boolean isBatch = !words.get(2).equals("2");
          if (words.get(0).equals("EVALSHA")) {
            (isBatch ? batchScripts : singleScripts).incrementAndGet();
          }
          return isBatch ? batchRewriter.apply(words) : words;
        };
  }

  private static List<String> keys(int count) {
    return IntStream.range(0, count).mapToObj(i -> "k" + i).toList();
  }

  private static Map<String, String> rows(Collection<String> keys, String value) {
    return keys.stream().collect(toMap(key -> key, key -> value));
  }

  private Cache<String, String> filledCache(List<String> keys) {
    Cache<String, String> cache = cache(proxy.uri()).build();
    cache.getAll(keys, (missing, context) -> rows(missing, "old"));
    return cache;
  }

  private static List<?> storedKeys(String pattern) {
    return (List<?>) server.console().command("KEYS", pattern);
  }

  @Test
  void tenThousandKeys_takeEightyScripts_whetherOrNotTheyAreCached() {
    Cache<String, String> cache = filledCache(KEYS);

    cache.invalidateAll(keys(10_000));

    assertThat(storedKeys("c:*")).isEmpty();
    assertThat(batchScripts).hasValue(80);
    assertThat(singleScripts).hasValue(0);
  }

  @Test
  void runningLoadsOfAnotherProcess_storeNothing() {
    assertRunningLoadsAreStopped();
    assertThat(singleScripts).hasValue(0);
  }

  @Test
  void proxyThatSendsAScriptToItsFirstKeysServer_stillLosesNoInvalidation() {
    batchRewriter =
        words -> {
          List<String> firstKeyOnly = new ArrayList<>(words);
          firstKeyOnly.subList(5, 3 + Integer.parseInt(words.get(2))).clear();
          firstKeyOnly.set(2, "2");
          return firstKeyOnly;
        };

    assertRunningLoadsAreStopped();
    server.console().command("FLUSHALL");
    filledCache(KEYS).invalidateAll(KEYS);

    assertThat(storedKeys("c:*")).isEmpty();
    assertThat(batchScripts).hasValue(6);
  }

  private void assertRunningLoadsAreStopped() {
    CompletableFuture<Map<String, String>> query = new CompletableFuture<>();
    AsyncBulkLoader<String, String> loader = (missing, context) -> query;
    var read = cache(server.uri()).leaseTime(LIMIT).build().getAllAsync(KEYS, loader);
    until(() -> query.getNumberOfDependents() > 0);

    cache(proxy.uri()).build().invalidateAll(KEYS);
    query.complete(rows(KEYS, "old"));

    assertThat(read.join()).hasSameSizeAs(KEYS);
    assertThat(storedKeys("c:*")).isEmpty();
  }

  @Test
  void proxyThatRefusesKeysOfSeveralSlots_getsSingleScripts_andIsNotAskedAgain() {
    batchRewriter = words -> CloudRedisProxy.commandFailingWith("CROSSSLOT Keys in request");
    Cache<String, String> cache = filledCache(KEYS);

    cache.invalidateAll(KEYS);
    assertThat(storedKeys("c:*")).isEmpty();
    cache.invalidateAll(KEYS);

    assertThat(batchScripts).hasValue(3);
    assertThat(singleScripts).hasValue(2 * KEYS.size());
  }

  @Test
  void fullRedis_losesTheValues_andGetsNoMarks() {
    Cache<String, String> cache = filledCache(KEYS);
    server.console().command("CONFIG", "SET", "maxmemory", "1");

    cache.invalidateAll(KEYS);

    assertThat(storedKeys("*")).isEmpty();
    assertThat(batchScripts).hasValue(3);
  }

  @Test
  void userWithoutMgetOrPublish_stillInvalidatesEveryKey() {
    Cache<String, String> cache = filledCache(KEYS);
    server.console().command("ACL", "SETUSER", "default", "-mget", "-publish");

    cache.invalidateAll(KEYS);

    assertThat(storedKeys("c:*")).isEmpty();
  }

  @Test
  void keyThatTheAclForbids_failsAlone() {
    Cache<String, String> cache = filledCache(KEYS);
    server.console().command("ACL", "SETUSER", "default", "resetkeys", "~c:k*", "~pdk:*");
    List<String> keys = new ArrayList<>(KEYS);
    keys.add(7, "forbidden");

    assertThatThrownBy(() -> cache.invalidateAll(keys))
        .isInstanceOf(StoreException.class)
        .hasMessageStartingWith("invalidating 1 of 301 keys");
    assertThat(storedKeys("c:*")).isEmpty();
  }

  @Test
  void nearCacheOfAnotherProcess_dropsEveryKey() {
    Cache<String, String> writer = filledCache(KEYS);
    Cache<String, String> reader =
        cache(server.uri()).nearMaxEntries(1_000).nearTimeToLive(Duration.ofMinutes(4)).build();
    until(() -> {
      KEYS.forEach(reader::getIfPresent);
      server.console().command("RENAME", "c:k299", "hidden");
      boolean isNear = reader.getIfPresent("k299") != null;
      server.console().command("RENAME", "hidden", "c:k299");
      return isNear;
    });

    writer.invalidateAll(KEYS);

    until(() -> KEYS.stream().allMatch(key -> reader.getIfPresent(key) == null));
    assertThat(singleScripts).hasValue(0);
  }

  @Test
  void putAfterAnUnfinishedInvalidation_stays() {
    Cache<String, String> cache = filledCache(KEYS);

    var invalidated = cache.invalidateAllAsync(keys(2_000));
    cache.put("k1", "new");
    cache.put("k1999", "new");
    invalidated.join();

    assertThat(storedKeys("c:*")).hasSize(2);
  }
}
