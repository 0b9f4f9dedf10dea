/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.PaddockException;
import dev.paddock.cli.common.Quoting;
import dev.paddock.cli.tool.MasterConnections;
import dev.paddock.cli.tool.RawCommands;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.redis.internal.store.StoredForm.ValueHead;
import dev.paddock.spi.StoreKey;
import io.lettuce.core.KeyScanCursor;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanCursor;
import io.lettuce.core.api.StatefulRedisConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Finds and deletes the values of one cache by running SCAN on each master. */
final class CacheScanner {
  /** The number of keys that {@code cache show} and {@code cache watch} sample on each master. */
  static final long QUICK_SCAN_KEYS = 50_000;

  private static final int BATCH_SIZE = 1_000;

  /** The number of untagged values after which a scan stops looking for a tagged one. */
  private static final int SAMPLE_SIZE = 1_000;

  /** The maximum number of keys to read when looking for the same cache under another prefix. */
  private static final int MAX_PREFIX_PROBES = 20;

  private static final int MAX_EXAMPLES = 5;

  private static final byte[] INTERNAL_KEY_PREFIX = StoredForm.KEYS.getBytes(UTF_8);

  private final MasterConnections masters;
  private final FillStore store;
  private final Duration timeout;
  private final String prefix;
  private final byte[] namespace;
  private final String pattern;
  private final byte[] cacheNameWithColon;

  CacheScanner(
      MasterConnections masters, FillStore store, Duration timeout, String prefix, String cache) {
    this.masters = masters;
    this.store = store;
    this.timeout = timeout;
    this.prefix = prefix;
    this.namespace = CacheInspector.namespace(prefix, cache);
    this.cacheNameWithColon = CacheInspector.namespace("", cache);
    this.pattern = "*" + escapeGlob(new String(cacheNameWithColon, UTF_8)) + "*";
  }

  static String evictionEndpoint(String cache) {
    return "DELETE /actuator/paddock/" + Quoting.pathSegment(cache) + "?key=KEY";
  }

  private static String escapeGlob(String text) {
    return text.replaceAll("([\\\\*?\\[\\]])", "\\\\$1");
  }

  /**
   * The result of sampling a cache's keys.
   *
   * @param tagged whether a value has tags, which proves that the cache uses tagLag
   * @param complete whether the scan finished or saw enough values
   * @param otherPrefix another prefix under which this cache name was found, or null
   * @param springKey a key that Spring's RedisCacheManager wrote for this cache name, or null
   * @param failure the error that stopped the scan, or null
   */
  record Sample(
      boolean hasValues,
      boolean tagged,
      boolean complete,
      @Nullable String otherPrefix,
      @Nullable String springKey,
      @Nullable String failure) {
    boolean hasOnlySpringValues() {
      return springKey != null && !hasValues;
    }

    String springAdvice(String cache) {
      return springKey
          + " belongs to Spring's Redis cache, which this tool cannot change or watch. Evict a key with "
          + evictionEndpoint(cache)
          + ", or all keys with DELETE /actuator/caches/"
          + Quoting.pathSegment(cache);
    }

    String notFoundHint(String cache) {
      return otherPrefix == null
          ? "no values were found for this cache: check the name and --prefix"
          : "no values were found for this cache, but some exist for "
              + otherPrefix
              + cache
              + ": "
              + (otherPrefix.isEmpty()
                  ? "leave out --prefix"
                  : "add --prefix " + Quoting.shellWord(otherPrefix));
    }
  }

  /**
   * Samples about {@code limit} keys on each master. Returns Redis errors in the result, because a
   * failed scan must not prevent an invalidation.
   *
   * @param key a cache key to look up directly in Spring's format, in case the scan misses it
   */
  Sample sample(@Nullable String key, long limit, Terminal terminal) throws InterruptedException {
    String springKey = null;
    try {
      springKey = key == null ? null : findSpringKey(key);
      return sampleMasters(springKey, limit, terminal);
    } catch (PaddockException | RedisException e) {
      return new Sample(false, false, false, null, springKey, String.valueOf(e.getMessage()));
    } finally {
      terminal.eraseProgress();
    }
  }

  private @Nullable String findSpringKey(String key) throws InterruptedException {
    StoreKey candidate = CacheInspector.key(namespace, ":" + key);
    StatefulRedisConnection<byte[], byte[]> master = masters.forKey(candidate.bytes());
    return exists(master, candidate)
            && readHeaders(master, List.of(candidate.bytes())).get(0) == null
        ? candidate.toString()
        : null;
  }

  /** Returns whether the key has Spring's two colons after the cache name. Paddock uses one. */
  private boolean hasSpringFormat(byte[] key, String keyPrefix) {
    return new String(key, UTF_8)
        .startsWith(keyPrefix + new String(cacheNameWithColon, UTF_8) + ":");
  }

  private Sample sampleMasters(@Nullable String springKey, long limit, Terminal terminal)
      throws InterruptedException {
    long seen = 0;
    int others = 0;
    String otherPrefix = null;
    boolean complete = true;
    for (StatefulRedisConnection<byte[], byte[]> master : masters.all()) {
      Scan scan = new Scan(master, limit, terminal);
      while (scan.next()) {
        List<byte[]> own = new ArrayList<>();
        for (byte[] key : scan.keys) {
          if (startsWith(key, 0, namespace)) {
            own.add(key);
          } else if (otherPrefix == null
              && others < MAX_PREFIX_PROBES
              && !startsWith(key, 0, INTERNAL_KEY_PREFIX)) {
            String other = otherPrefixOf(key);
            if (other != null) {
              others++;
              boolean cached =
                  hasSpringFormat(key, other) || readHeaders(master, List.of(key)).get(0) != null;
              otherPrefix = cached ? other : null;
            }
          }
        }
        List<@Nullable ValueHead> heads = readHeaders(master, own);
        for (int i = 0; i < own.size(); i++) {
          ValueHead head = heads.get(i);
          if (head == null && springKey == null && hasSpringFormat(own.get(i), prefix)) {
            springKey = StoreKey.of(own.get(i)).toString();
          }
          if (head != null && head.tagged()) {
            return new Sample(true, true, true, null, springKey, null);
          }
          seen += head == null ? 0 : 1;
        }
        if (seen >= SAMPLE_SIZE) {
          return new Sample(true, false, true, null, springKey, null);
        }
      }
      complete &= scan.isComplete();
    }
    return new Sample(seen > 0, false, complete, otherPrefix, springKey, null);
  }

  private @Nullable String otherPrefixOf(byte[] key) {
    for (int i = 0; i + cacheNameWithColon.length <= key.length; i++) {
      if (startsWith(key, i, cacheNameWithColon)) {
        String before = new String(key, 0, i, UTF_8);
        // Ignore the cache name if it is only the end of a longer name, as "posts" in "reposts".
        boolean whole = i == 0 || !Character.isLetterOrDigit(before.charAt(before.length() - 1));
        return whole && !before.equals(prefix) ? before : null;
      }
    }
    return null;
  }

  static final class ValueCounter {
    private final List<String> examples = new ArrayList<>();
    private long count;

    private void add(byte[] key) {
      if (count++ < MAX_EXAMPLES) {
        examples.add(StoreKey.of(key).toString());
      }
    }

    boolean isEmpty() {
      return count == 0;
    }

    String text() {
      String keys = " (" + String.join(", ", examples) + (count > MAX_EXAMPLES ? ", ...)" : ")");
      return count + (count == 1 ? " value" : " values") + (isEmpty() ? "" : keys);
    }
  }

  /**
   * The values that {@link #delete} would remove.
   *
   * @param withColons the values whose cache key contains a colon. They may belong to another
   *     cache: {@code shop:posts:1} could be in the cache "shop", or in "posts" with the prefix
   *     "shop:".
   */
  record DeletionPreview(ValueCounter all, ValueCounter withColons) {}

  /** Counts the cache's values among about {@code limit} keys on each master. */
  DeletionPreview previewDeletion(long limit, Terminal terminal) throws InterruptedException {
    DeletionPreview preview = new DeletionPreview(new ValueCounter(), new ValueCounter());
    for (StatefulRedisConnection<byte[], byte[]> master : masters.all()) {
      Scan scan = new Scan(master, limit, terminal);
      while (scan.next()) {
        List<byte[]> own = scan.keys.stream().filter(key -> startsWith(key, 0, namespace)).toList();
        List<@Nullable ValueHead> heads = readHeaders(master, own);
        for (int i = 0; i < own.size(); i++) {
          byte[] key = own.get(i);
          if (heads.get(i) != null) {
            preview.all().add(key);
            if (new String(key, namespace.length, key.length - namespace.length, UTF_8)
                .contains(":")) {
              preview.withColons().add(key);
            }
          }
        }
      }
    }
    terminal.eraseProgress();
    return preview;
  }

  /**
   * The result of {@link #delete}.
   *
   * @param loads the number of invalidated keys that had a lease record but no value
   * @param foreignKeys the number of keys skipped because Paddock did not write them
   * @param complete whether every key was scanned
   */
  record DeletionResult(long values, long loads, long foreignKeys, boolean complete) {}

  /**
   * Invalidates every value and in-flight load among about {@code limit} keys on each master. If
   * Redis fails, prints the number deleted so far and rethrows the error.
   */
  DeletionResult delete(long limit, Terminal terminal) throws InterruptedException {
    long[] counts = new long[3];
    boolean complete = true;
    try {
      for (StatefulRedisConnection<byte[], byte[]> master : masters.all()) {
        long began = RawCommands.timeMicros(master) / 1_000;
        complete &= delete(master, limit, Long.MAX_VALUE, counts, terminal);
        // Scan again, because the first scan can miss a load: the cursor passes the value's key
        // while it is still absent, and the load ends before the cursor reaches its lease key.
        complete &= delete(master, limit, began, counts, terminal);
      }
    } catch (PaddockException | RedisException e) {
      terminal.printError(
          "stopped after " + counts[0] + " values: run the command again to delete the rest");
      throw e;
    } finally {
      terminal.eraseProgress();
    }
    return new DeletionResult(counts[0], counts[1], counts[2], complete);
  }

  private boolean delete(
      StatefulRedisConnection<byte[], byte[]> master,
      long limit,
      long loadedUntil,
      long[] counts,
      Terminal terminal)
      throws InterruptedException {
    Scan scan = new Scan(master, limit, terminal);
    while (scan.next()) {
      Set<StoreKey> found = new LinkedHashSet<>();
      for (byte[] key : scan.keys) {
        byte[] value = startsWith(key, 0, INTERNAL_KEY_PREFIX) ? valueKeyOfLease(key) : key;
        if (value != null && startsWith(value, 0, namespace)) {
          found.add(
              StoreKey.of(namespace, Arrays.copyOfRange(value, namespace.length, value.length)));
        }
      }
      List<StoreKey> keys = List.copyOf(found);
      List<@Nullable ValueHead> heads =
          readHeaders(master, keys.stream().map(StoreKey::bytes).toList());
      List<CompletableFuture<Void>> ended = new ArrayList<>();
      for (int i = 0; i < keys.size(); i++) {
        ValueHead head = heads.get(i);
        boolean first = loadedUntil == Long.MAX_VALUE;
        if (head == null && exists(master, keys.get(i))) {
          counts[2] += first ? 1 : 0;
        } else if (head == null
            ? first && mayBeLoading(master, keys.get(i))
            : head.loadStartMillis() <= loadedUntil) {
          counts[head == null ? 1 : 0]++;
          ended.add(store.invalidate(keys.get(i), 0).toCompletableFuture());
        }
      }
      await(CompletableFuture.allOf(ended.toArray(new CompletableFuture<?>[0])));
      terminal.showProgress(
          "scanned about " + scan.scannedKeys + " keys, " + counts[0] + " values deleted so far");
    }
    return scan.isComplete();
  }

  private static boolean exists(StatefulRedisConnection<byte[], byte[]> master, StoreKey key) {
    return master.sync().exists(key.bytes()) > 0;
  }

  /** A scan also lists the marks of its own invalidations, which may have expired by now. */
  private static boolean mayBeLoading(
      StatefulRedisConnection<byte[], byte[]> master, StoreKey key) {
    try {
      byte[] record = master.sync().get(StoredForm.fillLeaseKey(key));
      return record != null && !StoredForm.isEvictionMark(record);
    } catch (RedisCommandExecutionException e) {
      rethrowUnlessWrongType(e);
      return true;
    }
  }

  /** Returns the value key that a fill lease key belongs to, or null for any other key. */
  private static byte @Nullable [] valueKeyOfLease(byte[] key) {
    for (int i = INTERNAL_KEY_PREFIX.length; i + 1 < key.length; i++) {
      if (key[i] == '}' && key[i + 1] == ':') {
        byte[] value = Arrays.copyOfRange(key, i + 2, key.length);
        return Arrays.equals(StoredForm.fillLeaseKey(StoreKey.of(value)), key) ? value : null;
      }
    }
    return null;
  }

  /**
   * Reads the header of each value. An element is null if the value is missing or not Paddock's.
   */
  private List<@Nullable ValueHead> readHeaders(
      StatefulRedisConnection<byte[], byte[]> master, List<byte[]> keys)
      throws InterruptedException {
    List<RedisFuture<byte[]>> pending = new ArrayList<>();
    for (byte[] key : keys) {
      pending.add(master.async().getrange(key, 0, StoredForm.VALUE_HEAD - 1));
    }
    List<@Nullable ValueHead> heads = new ArrayList<>();
    for (RedisFuture<byte[]> one : pending) {
      heads.add(awaitHeader(one));
    }
    return heads;
  }

  private @Nullable ValueHead awaitHeader(RedisFuture<byte[]> pending) throws InterruptedException {
    try {
      byte[] head = await(pending.toCompletableFuture());
      return head == null ? null : StoredForm.valueHead(head);
    } catch (RedisCommandExecutionException e) {
      rethrowUnlessWrongType(e);
      return null;
    }
  }

  private <T> T await(CompletableFuture<T> pending) throws InterruptedException {
    try {
      return pending.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException known
          ? known
          : StoreFailures.unknownOutcome("a Redis command failed", e);
    } catch (TimeoutException e) {
      throw StoreFailures.unknownOutcome("no answer within " + timeout.toMillis() + " ms", e);
    }
  }

  private static boolean startsWith(byte[] key, int from, byte[] start) {
    return key.length >= from + start.length
        && Arrays.equals(key, from, from + start.length, start, 0, start.length);
  }

  /** A SCAN cursor on one master. */
  private final class Scan {
    private final StatefulRedisConnection<byte[], byte[]> master;
    private final long limit;
    private final Terminal terminal;
    private final ScanArgs args = ScanArgs.Builder.limit(BATCH_SIZE).match(pattern);
    private ScanCursor cursor = ScanCursor.INITIAL;
    private List<byte[]> keys = List.of();
    private long scannedKeys;

    Scan(StatefulRedisConnection<byte[], byte[]> master, long limit, Terminal terminal) {
      this.master = master;
      this.limit = limit;
      this.terminal = terminal;
    }

    boolean next() {
      if (cursor.isFinished() || scannedKeys >= limit) {
        return false;
      }
      KeyScanCursor<byte[]> batch = master.sync().scan(cursor, args);
      cursor = batch;
      keys = batch.getKeys();
      scannedKeys += BATCH_SIZE;
      terminal.showProgress("scanned about " + scannedKeys + " keys");
      return true;
    }

    boolean isComplete() {
      return cursor.isFinished();
    }
  }

  static void rethrowUnlessWrongType(RedisCommandExecutionException error) {
    if (!String.valueOf(error.getMessage()).startsWith("WRONGTYPE")) {
      throw error;
    }
  }
}
