/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import java.nio.file.Path;
import java.util.Locale;
import tools.jackson.databind.json.JsonMapper;

/**
 * The stored formats. Each has a folder of golden files, which hold the bytes that the commit named
 * here wrote. Never edit them or record them again. For a new format, see {@link Recorder}.
 */
enum Format {
  /** Values, tag markers, lease records, locks, fencing counters and fence tables, from 7cee915. */
  VALUES_AND_LOCKS,
  /** Values stored by field, and markers with versions, from 1af52db. */
  FIELDS_AND_MARKER_VERSIONS,
  /** The values and lease records of adopted caches, from 1af52db. */
  ADOPTED_LEASES,
  /** The permits of a load limit, from 1af52db. */
  PERMITS,
  /** Outbox tables, each with the values that its rows evict, from 1af52db. */
  OUTBOX_ROWS,
  /** The fields of a lease record that describe a hedged load or an early refresh, from b84a321. */
  LEASE_NOTES,
  /** The keys that tell waiters that a load has finished, with their leases, from b84a321. */
  SIGNALS,
  /** The log of recent invalidations, from b84a321. */
  CHANGE_LOG,
  /** A lease record's count of loads that stored nothing, and its exclusive mark, from f547101. */
  TALLIES,
  /** The keys that reveal another client's delete, from baf55bb. */
  RECEIPTS,
  /** Rows and keys that a lock holder has claimed, from 8c521eb. */
  CLAIMS,
  /** Values stored by field because their JSON omits a null number, from cb09775. */
  OMITTED_NULLS,
  /** Locks whose holder Redis remembers beyond the end of the lease. */
  REMEMBERED_HOLDERS,
  /** The records of cron jobs. */
  JOB_RECORDS,
  /** The field of a job's record that names the Redis process on which it was up to date. */
  JOB_WITNESSES;

  Path file(String name) {
    return Path.of("src/test/resources/formats", fileName(this), name);
  }

  RedisSnapshot snapshot(String name) {
    return JsonMapper.shared().readValue(file(name), RedisSnapshot.class);
  }

  /** Returns the constant's name as the golden files spell it, such as "custom-writer". */
  static String fileName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
