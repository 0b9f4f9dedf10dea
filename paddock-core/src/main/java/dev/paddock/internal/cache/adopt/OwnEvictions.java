/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys that each thread has just evicted. The thread's change may be part of a transaction that
 * Paddock cannot see, so it must load those keys itself.
 *
 * <p>An eviction counts for five seconds, but not in the thread's next request. In a transaction
 * that Paddock does see, it counts until that transaction ends. If a thread evicts too many keys to
 * remember, all keys count.
 */
public final class OwnEvictions {
  private static final long DURATION_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Bounds an eviction whose transaction never reports its end. */
  private static final long MAX_TRANSACTION_NANOS = TimeUnit.HOURS.toNanos(1);

  private static final int MAX_RANGES = 1_024;

  // The fields of an eviction. An array of them pins no class loader on an idle thread.
  private static final int DEADLINE = 0;
  private static final int REQUEST = 1;
  private static final int TRANSACTION = 2;

  private static final long NO_TRANSACTION = 0;

  @SuppressWarnings("ThreadLocalUsage") // Each cache has its own keys and its own clock.
  private final ThreadLocal<@Nullable Map<String, long[]>> keys = new ThreadLocal<>();

  @SuppressWarnings("ThreadLocalUsage") // As above.
  private final ThreadLocal<@Nullable Map<String, long[]>> patterns = new ThreadLocal<>();

  private final LongSupplier nanoTime;
  private volatile LongSupplier currentRequest = () -> 0;

  public OwnEvictions(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Sets the source of an ID for the request that the calling thread is serving. */
  public void setCurrentRequest(LongSupplier currentRequest) {
    this.currentRequest = currentRequest;
  }

  public void add(KeyRange range) {
    add(range, DURATION_NANOS, NO_TRANSACTION);
  }

  /** Adds a tag's invalidation. It covers the calls that name the tag, as its keys are unknown. */
  public void addTag(String tag) {
    add(KeyRange.key(nameOfTag(tag)));
  }

  /** Starts with a character that no cache's name has. */
  private static byte[] nameOfTag(String tag) {
    return ("\0" + tag).getBytes(UTF_8);
  }

  /** Adds an eviction that counts until {@link #onTransactionEnd}. The ID must not be 0. */
  public void addInTransaction(KeyRange range, long transaction) {
    add(range, MAX_TRANSACTION_NANOS, transaction);
  }

  private void add(KeyRange range, long nanos, long transaction) {
    long now = nanoTime.getAsLong();
    long request = currentRequest.getAsLong();
    long[] eviction = {now + nanos, request, transaction};
    Map<String, long[]> known = getOrCreate(range.isPattern() ? patterns : keys);
    dropExpired(known, now, request);
    if (known.size() >= MAX_RANGES) {
      // Expired evictions may be left behind one of a transaction, which counts for longer.
      known.values().removeIf(each -> !counts(each, now, request));
    }
    if (known.size() >= MAX_RANGES) {
      long[] longest =
          known.values().stream()
              .filter(each -> each[TRANSACTION] != NO_TRANSACTION)
              .findFirst()
              .orElse(eviction);
      known.clear();
      put(getOrCreate(patterns), KeyRange.ALL, longest, now);
    }
    put(known, valueKeyOf(range), eviction, now);
  }

  private static void dropExpired(Map<String, long[]> known, long now, long request) {
    Iterator<long[]> oldestFirst = known.values().iterator();
    while (oldestFirst.hasNext() && !counts(oldestFirst.next(), now, request)) {
      oldestFirst.remove();
    }
  }

  /** Moves a range to the end. A transaction's eviction outlasts those that follow it. */
  private static void put(Map<String, long[]> known, KeyRange range, long[] eviction, long now) {
    long[] earlier = known.remove(range.text());
    boolean keepsEarlier =
        earlier != null && earlier[TRANSACTION] != NO_TRANSACTION && now - earlier[DEADLINE] < 0;
    known.put(range.text(), keepsEarlier ? earlier : eviction);
  }

  private static Map<String, long[]> getOrCreate(ThreadLocal<@Nullable Map<String, long[]>> local) {
    Map<String, long[]> known = local.get();
    if (known == null) {
      known = new LinkedHashMap<>();
      local.set(known);
    }
    return known;
  }

  /** Forgets the evictions that this thread has made in a transaction. */
  public void onTransactionEnd(long transaction) {
    forget(keys.get(), transaction);
    forget(patterns.get(), transaction);
  }

  private static void forget(@Nullable Map<String, long[]> known, long transaction) {
    if (known != null) {
      known.values().removeIf(each -> each[TRANSACTION] == transaction);
    }
  }

  /** Works like {@link #cover(byte[])}, for a call with tags. */
  public boolean cover(byte[] engineKey, List<String> tags) {
    return cover(engineKey)
        || (!tags.isEmpty()
            && keys.get() != null
            && tags.stream().anyMatch(tag -> cover(nameOfTag(tag))));
  }

  /** Returns whether this thread has just evicted a key, or cleared a range that contains it. */
  public boolean cover(byte[] engineKey) {
    Map<String, long[]> knownKeys = keys.get();
    Map<String, long[]> knownPatterns = patterns.get();
    if (knownKeys == null && knownPatterns == null) {
      return false;
    }
    long now = nanoTime.getAsLong();
    long request = currentRequest.getAsLong();
    KeyRange key = valueKeyOf(KeyRange.key(engineKey));
    if (knownKeys != null) {
      dropExpired(knownKeys, now, request);
      long[] ofKey = knownKeys.get(key.text());
      if (ofKey != null && counts(ofKey, now, request)) {
        return true;
      }
      if (knownKeys.isEmpty()) {
        keys.remove();
      }
    }
    if (knownPatterns == null) {
      return false;
    }
    knownPatterns.values().removeIf(each -> !counts(each, now, request));
    if (knownPatterns.isEmpty()) {
      patterns.remove();
    }
    return knownPatterns.keySet().stream()
        .anyMatch(pattern -> new KeyRange(pattern, true).matcher().test(key));
  }

  private static boolean counts(long[] eviction, long now, long request) {
    return now - eviction[DEADLINE] < 0
        && (eviction[TRANSACTION] != NO_TRANSACTION || eviction[REQUEST] == request);
  }

  private static KeyRange valueKeyOf(KeyRange range) {
    return range.withSignalPrefixLike(KeyRange.ALL);
  }
}
