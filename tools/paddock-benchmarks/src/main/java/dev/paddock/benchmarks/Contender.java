/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

/** An implementation that the benchmarks measure: Paddock, a baseline or another library. */
public enum Contender {
  /** Paddock on Lettuce. */
  PADDOCK,
  /** Calls the loader directly, to warm up the harness. */
  UNCACHED,
  /** A plain GET on one Lettuce connection, as the baseline for hits. */
  PLAIN_GET,
  /** The minimal single-flight of {@code SingleFlightReader}, which handles no failures. */
  SINGLE_FLIGHT,
  /** Sends GET, a lease script and a store script, padded to the size of Paddock's commands. */
  THREE_COMMANDS,
  /** GET and Paddock's scripts, sent directly through Lettuce. */
  SCRIPTS_ONLY,
  /** The usual hand-written lock: SET NX PX with polling. */
  POLLING_LOCK,
  /** Paddock on Jedis. */
  JEDIS,
  /** A plain GET on one Jedis connection per thread, as the baseline for hits through Jedis. */
  PLAIN_JEDIS,
  PADDOCK_NEAR,
  /** A separate Caffeine cache in each process. */
  CAFFEINE,
  /** Spring's RedisCache, called as {@code @Cacheable(sync = true)} calls it. */
  SPRING,
  /** Like {@link #SPRING}, with the writer that locks the whole cache. */
  SPRING_LOCKING,
  /** {@code @Cacheable} on a RedisCacheManager, without Paddock. */
  PLAIN_SPRING,
  /** {@code @Cacheable} on a RedisCacheManager that Paddock has adopted. */
  ADOPTED,
  /** Like {@link #ADOPTED}, with early refresh. */
  ADOPTED_REFRESHING,
  /** Like {@link #ADOPTED}, with {@code serve-stale-for}. */
  ADOPTED_SERVING_STALE,
  /** Like {@link #ADOPTED}, with {@code near-max-entries=10000}. */
  ADOPTED_NEAR,
  /** Like {@link #ADOPTED_NEAR}, with {@code near-tracking=false}. */
  ADOPTED_NEAR_UNTRACKED,
  /** Like {@link #ADOPTED_NEAR}, with a 5 kB JSON object as the value. */
  ADOPTED_NEAR_JSON,
  /** Like {@link #PLAIN_SPRING}, with a 5 kB JSON object as the value. */
  PLAIN_SPRING_JSON,
  /** Like {@link #ADOPTED}, with {@code protection=observe}. */
  OBSERVED,
  /** Like {@link #ADOPTED}, with {@code protection=off}. */
  UNPROTECTED,
  /** {@code @Cacheable} on the {@code MinimalWriter}, without Paddock. */
  MINIMAL_WRITER,
  /** Redisson's RBucket, filled under an RLock. */
  REDISSON,
  /** Redisson's RLocalCachedMap, for hits only. */
  REDISSON_NEAR,
  /** JetCache on Redis. */
  JETCACHE,
  /** JetCache on Redis, with Caffeine in front. */
  JETCACHE_TWO_LEVELS
}
