/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer.Pending;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyPrefixKinds;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import dev.paddock.spring.boot.internal.cache.transaction.ThreadEvictions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives the application's own commands the marks of an eviction or a clear. It never deletes a
 * value, and never makes a command wait. Thread-safe.
 *
 * <p>A delete counts as an eviction. A listing or EXISTS cannot find a key that is being loaded, so
 * the delete that should follow never comes. It therefore leaves a clear's mark, which stops no
 * load. So do deletes that are too many to pass on one by one.
 *
 * <p>Each cache guesses which keys are its own. The guess is enough for the thread's own evictions
 * and the near cache, which cost no command. A command to Redis also needs a key that {@link
 * #isWatched}.
 */
final class DirectDeletes {
  /**
   * The most keys whose loads one command stops, and the most whose loads its commit stops again.
   */
  private static final int MAX_KEYS = 100;

  private static final int MAX_RUNNING_REVOCATIONS = 16;

  private final Supplier<List<AdoptedStore>> stores;
  private final Semaphore revocations = new Semaphore(MAX_RUNNING_REVOCATIONS);

  DirectDeletes(Supplier<List<AdoptedStore>> stores) {
    this.stores = stores;
  }

  /** Takes a command with its keys or its pattern, on the thread that is about to send it. */
  void onCommand(WatchedCommand command, List<KeyRange> ranges) {
    if (ranges.isEmpty()) {
      return;
    }
    List<AdoptedStore> all = stores.get();
    boolean deletes = command.deletes() || listsEvictedKey(all, ranges.get(0));
    boolean isBulk = ranges.size() > MAX_KEYS;
    List<KeyRange> samples = isBulk ? onePerPrefix(ranges) : ranges;
    for (AdoptedStore store : all) {
      boolean concerned = false;
      for (AdoptedCache cache : store.cachesThatMayOwn(ranges)) {
        boolean needsLoading = isBulk && store.prefixKindOf(cache) == KeyPrefixKinds.Kind.NONE;
        List<KeyRange> tested = needsLoading ? withLoadingKeys(samples, ranges, cache) : samples;
        concerned |= passToCache(all, store, cache, tested, deletes && !isBulk);
      }
      if (concerned && deletes) {
        ranges.forEach(store.nearCaches()::drop);
        (isBulk ? List.of(KeyRange.ALL) : ranges).forEach(ThreadEvictions::add);
      }
    }
  }

  private static List<KeyRange> withLoadingKeys(
      List<KeyRange> samples, List<KeyRange> keys, AdoptedCache cache) {
    return Stream.concat(samples.stream(), keys.stream().filter(cache.protector()::isLoading))
        .toList();
  }

  /** Picks the keys that stand for a large command, so that not every cache tests each key. */
  private static List<KeyRange> onePerPrefix(List<KeyRange> keys) {
    Map<String, KeyRange> byPrefix = new LinkedHashMap<>();
    for (KeyRange key : keys) {
      String text = key.text();
      int end = text.contains("::") ? text.indexOf("::") + 1 : text.lastIndexOf(':');
      byPrefix.putIfAbsent(text.substring(0, end + 1), key);
    }
    return List.copyOf(byPrefix.values());
  }

  /** A custom writer that lists the key which it is evicting deletes what that key matches. */
  private static boolean listsEvictedKey(List<AdoptedStore> all, KeyRange range) {
    return range.isPattern()
        && !range.literalStart().equals(range.text())
        && isEvicting(all, new KeyRange(range.text(), false));
  }

  /** Returns whether the ranges may name keys of the cache. */
  private boolean passToCache(
      List<AdoptedStore> all,
      AdoptedStore store,
      AdoptedCache cache,
      List<KeyRange> ranges,
      boolean stopsLoads) {
    List<KeyRange> own = new ArrayList<>();
    Set<KeyRange> marks = new HashSet<>();
    for (KeyRange range : ranges) {
      Set<KeyRange> marksOfRange = cache.protector().clearMarksOf(range);
      if (!marksOfRange.isEmpty() && !isEvicting(all, range)) {
        own.add(range);
        if (isWatched(store, cache, range)) {
          marks.addAll(marksOfRange);
        }
      }
    }
    if (own.isEmpty() || store.isClosed() || cache.unprotectedMode() != null) {
      return false;
    }
    boolean revoked = stopsLoads && tryRevoke(store, cache, own);
    if (!revoked && cache.options().confirmLoads() != ConfirmLoads.NEVER) {
      marks.forEach(ClearMarker.of(store)::send);
    }
    return true;
  }

  /** Returns whether a range may have the cache's prefix, or has a key that is loading here. */
  private static boolean isWatched(AdoptedStore store, AdoptedCache cache, KeyRange range) {
    return store.prefixKindOf(cache).allows(range, cache.name())
        || cache.protector().isLoading(range);
  }

  /**
   * Treats a delete as an eviction. Returns false if there are too many to stop all their loads.
   */
  private boolean tryRevoke(AdoptedStore store, AdoptedCache cache, List<KeyRange> keys) {
    Revoker revoker = new Revoker(store, cache);
    boolean fitsCommit = CommitRevocations.countInTransaction(revoker) + keys.size() <= MAX_KEYS;
    if (fitsCommit) {
      keys.forEach(key -> CommitRevocations.revokeAgainLater(revoker, key));
    }
    List<KeyRange> watched = revoker.watchedAmong(keys);
    if (watched.isEmpty()) {
      return fitsCommit;
    }
    if (!revocations.tryAcquire()) {
      return false;
    }
    try {
      var _ =
          revoker
              .start(watched, true)
              .whenSettled()
              .whenComplete((done, failure) -> revocations.release());
      return fitsCommit;
    } catch (RuntimeException e) {
      revocations.release();
      throw e;
    }
  }

  /** Recognizes the commands of an eviction through the cache, which leaves its marks itself. */
  private static boolean isEvicting(List<AdoptedStore> stores, KeyRange range) {
    return stores.stream()
        .flatMap(AdoptedStore::caches)
        .anyMatch(cache -> cache.writeSequencer().isEvicting(range));
  }

  private record Revoker(AdoptedStore store, AdoptedCache cache)
      implements CommitRevocations.Revoker {
    List<KeyRange> watchedAmong(Collection<KeyRange> keys) {
      return keys.stream().filter(key -> isWatched(store, cache, key)).toList();
    }

    /**
     * @param beforeDelete whether the keys are about to be deleted, which a confirming load notices
     */
    Pending start(Collection<KeyRange> keys, boolean beforeDelete) {
      KeyDeleter deleter =
          new KeyDeleter(store, store.route()) {
            // Marks even if the cache repeats its evictions, because it repeats no deletes.
            @Override
            public CompletionStage<?> revoke(List<KeyRange> leases) {
              return revoke(leases, cache.options().confirmLoads() != ConfirmLoads.NEVER);
            }

            // A confirming load keeps its key visible, so that the next listing finds it.
            @Override
            protected boolean keepsReceipts() {
              return beforeDelete;
            }

            // A command does not show whether a custom writer or template reads its key.
            @Override
            protected boolean marksAlternateKeys() {
              return true;
            }
          };
      return cache
          .writeSequencer()
          .revokeLeases(keys, deleter, ExpectedPut.grantsExemptFromRevocation(store, keys));
    }

    @Override
    public @Nullable Pending revokeLeases(Collection<KeyRange> keys) {
      start(watchedAmong(keys), false);
      return null;
    }
  }
}
