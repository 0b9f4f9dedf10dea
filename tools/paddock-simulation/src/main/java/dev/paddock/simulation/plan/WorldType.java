/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.plan;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * The scenarios that {@code --world} selects. Except in {@link #TRAFFIC} and the four worlds that
 * extend it, each run has three processes and a plan of about 20 to 60 operations.
 */
public enum WorldType {
  /** One cache key and a versioned source, with short TTLs, leases and waits. */
  CACHE,
  /** A lock on one Redis. Current and former holders write to a fenced register on another. */
  LEASE,
  /** Like {@link #LEASE}, on three independent servers and with rolling outages. */
  REDLOCK,
  /**
   * Like {@link #CACHE}, with bulk reads of two to four keys in any order, in chunks of one to
   * four. Freshness and leases are checked for one key.
   */
  BULK,
  /**
   * Like {@link #BULK}, with adaptive leases, early refresh, fail-safe, timeouts and load limits.
   */
  OPTIONS,
  /** Like {@link #BULK}, with tag invalidation, {@code clear} and the near cache. */
  TAGS,
  /**
   * All operations, graceful shutdown and mixed schema versions. Cache, call and loader options are
   * random, and each usually keeps its default.
   */
  MIXED,
  /**
   * Like {@link #MIXED}, with adopted values that an instance without Paddock writes and evicts.
   */
  ADOPTED,
  /**
   * Applications that read and write four adopted keys themselves, as the Spring module does, under
   * any setting of {@code confirm-loads}. In a quarter of the runs, they load from a lagging
   * replica and repeat their evictions. Some runs have {@code serve-stale-for}.
   */
  CLAIMS,
  /** Four keys with tags and random options, on a Redis that often evicts. */
  EVICTION,
  /** Four keys with random options, invalidated during frequent outages. */
  REPLAY,
  /** Four keys invalidated through the outbox, with out-of-order commits and Redis rollbacks. */
  OUTBOX,
  /** Like {@link #OUTBOX}, with readers on old database snapshots. See {@code ChangeLogWorld}. */
  CHANGES,
  /** Many cold keys and nested loads under a fleet-wide load limit. */
  LIMIT,
  /** Calls of one cached method, compared with a run without Paddock. See {@code TrafficWorld}. */
  TRAFFIC,
  /** Like {@link #TRAFFIC}, beside a client that deletes values without Paddock. */
  DELETES,
  /** Like {@link #DELETES}, with transactions that change rows and read them back. */
  UPDATES,
  /**
   * Like {@link #TRAFFIC}, under a fleet-wide load limit. Half of the seeds have the same calls and
   * faults as there, and the others run an {@code Incident}.
   */
  PERMITS,
  /** Jobs under a lock, through outages of Redis or of a store with sessions. */
  JOBS,
  /** Like {@link #TRAFFIC}, with writes whose outcome is compared with plain Spring's. */
  STALENESS,
  /** A cron job and its watch, for half an hour in which instances die. See {@code CronWorld}. */
  CRON;

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  public static List<String> names() {
    return Arrays.stream(values()).map(WorldType::label).toList();
  }
}
