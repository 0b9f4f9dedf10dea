/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import dev.paddock.benchmarks.Contender;
import dev.paddock.redis.jedis.JedisRedis;
import dev.paddock.redis.lettuce.LettuceRedis;
import java.time.Duration;
import java.util.Map;

/** Opens the implementation of each {@link Contender}. */
public final class Contenders {
  /** The options of an adopted cache that refreshes its values shortly before they expire. */
  public static final Map<String, String> REFRESH_NEAR_EXPIRY = Map.of("early-refresh", "1");

  /** The times add up to the other contenders' TTL, so that the values they store are fresh too. */
  private static final Map<String, String> SERVE_STALE =
      Map.of("time-to-live", "50m", "serve-stale-for", "10m");

  private Contenders() {}

  public static Reader openReader(Contender contender, String uri) {
    return switch (contender) {
      case PADDOCK -> new PaddockReader(LettuceRedis.connect(uri));
      case UNCACHED -> new UncachedReader();
      case PLAIN_GET -> new PlainReader(uri);
      case SINGLE_FLIGHT -> new SingleFlightReader(uri);
      case THREE_COMMANDS -> new ThreeCommandReader(uri);
      case SCRIPTS_ONLY -> new PaddockScriptsReader(uri);
      case POLLING_LOCK -> new PollingLockReader(uri);
      case JEDIS -> new PaddockReader(JedisRedis.connect(uri));
      case PLAIN_JEDIS -> new SocketReader(uri);
      case PADDOCK_NEAR -> PaddockReader.withNearCache(LettuceRedis.connect(uri));
      case CAFFEINE -> new CaffeineReader();
      case SPRING -> new SpringReader(uri, false);
      case SPRING_LOCKING -> new SpringReader(uri, true);
      case PLAIN_SPRING -> new AnnotatedReader(uri, false);
      case ADOPTED -> new AnnotatedReader(uri, true);
      case ADOPTED_REFRESHING ->
          new AnnotatedReader(
              uri, true, Duration.ofMillis(LuaScript.TTL_MILLIS), REFRESH_NEAR_EXPIRY);
      case ADOPTED_SERVING_STALE ->
          new AnnotatedReader(uri, true, Duration.ofMillis(LuaScript.TTL_MILLIS), SERVE_STALE);
      case ADOPTED_NEAR -> AnnotatedReader.withOption(uri, "near-max-entries", "10000");
      case ADOPTED_NEAR_UNTRACKED ->
          new AnnotatedReader(
              uri,
              true,
              Duration.ofMillis(LuaScript.TTL_MILLIS),
              Map.of("near-max-entries", "10000", "near-tracking", "false"));
      case ADOPTED_NEAR_JSON -> new OrderReader(uri, true);
      case PLAIN_SPRING_JSON -> new OrderReader(uri, false);
      case OBSERVED -> AnnotatedReader.withOption(uri, "protection", "observe");
      case UNPROTECTED -> AnnotatedReader.withOption(uri, "protection", "off");
      case MINIMAL_WRITER -> AnnotatedReader.withMinimalWriter(uri);
      case REDISSON -> new RedissonReader(uri);
      case REDISSON_NEAR -> new RedissonNearReader(uri);
      case JETCACHE -> new JetCacheReader(uri, false);
      case JETCACHE_TWO_LEVELS -> new JetCacheReader(uri, true);
    };
  }

  public static Locker openLocker(Contender contender, String uri) {
    return switch (contender) {
      case PADDOCK -> new PaddockLocker(uri);
      case POLLING_LOCK -> new PollingLocker(uri);
      default -> throw new IllegalArgumentException("locks are not supported by " + contender);
    };
  }
}
