/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.transaction;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.WriteSequencer.Pending;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a transaction evicts again when it commits, because another request may have stored
 * the old row since the first eviction.
 *
 * <p>A key that the transaction's thread has since put stays. One that the transaction has loaded
 * stays if it still holds that value, because a later load of the old row can replace it. Clears
 * are not repeated, as they would delete what other threads have refilled for the transaction.
 */
public final class CommitEvictions {
  /** A cache whose values Paddock can delete by itself, from any thread. */
  public interface Evictor extends CommitRevocations.Revoker {
    WriteSequencer sequencer();

    Deleter newDeleter();

    /** Returns whether the application's own evictions return before Redis has answered. */
    default boolean evictsInBackground() {
      return false;
    }

    /** Returns the loads that this thread is running, which may evict their own keys. */
    List<Grant> ownGrants(Collection<KeyRange> keys);
  }

  /** The instances of this thread's transaction, and of those that it has suspended. */
  private static final ThreadLocal<@Nullable List<CommitEvictions>> OPEN = new ThreadLocal<>();

  /** Maps each key to the digest of the value that the transaction has loaded, if any. */
  private final Map<Evictor, Map<KeyRange, @Nullable String>> keys = new LinkedHashMap<>();

  /** Works like {@link CommitRevocations#revokeAgainLater}, but a commit deletes the value too. */
  public static void evictAgainLater(Evictor evictor, KeyRange key) {
    CommitRevocations.revokeAgainLater(evictor, key);
    if (!CurrentTransaction.isReadWrite()) {
      return;
    }
    CacheTransaction transaction = CacheTransaction.getOrRegister();
    CommitEvictions own = transaction.evictions;
    if (own.keys.isEmpty()) {
      own.openUntilEndOf(transaction);
    }
    own.keys.computeIfAbsent(evictor, any -> new LinkedHashMap<>()).put(key, null);
  }

  private void openUntilEndOf(CacheTransaction transaction) {
    List<CommitEvictions> known = OPEN.get();
    List<CommitEvictions> open = known == null ? new CopyOnWriteArrayList<>() : known;
    OPEN.set(open);
    open.add(this);
    transaction.onEnd(() -> open.remove(this));
  }

  /** Keeps a key that this thread is putting. */
  public static void onPut(Supplier<byte[]> engineKey) {
    List<CommitEvictions> open = OPEN.get();
    if (open != null && !open.isEmpty()) {
      KeyRange key = KeyRange.key(engineKey.get());
      open.forEach(each -> each.keys.values().forEach(ofCache -> ofCache.remove(key)));
    }
  }

  /** Keeps a value that this thread's transaction has loaded, and is storing. */
  public static void onFill(Supplier<byte[]> engineKey, byte[] value) {
    CacheTransaction transaction = CacheTransaction.current();
    if (transaction == null || transaction.evictions.keys.isEmpty()) {
      return;
    }
    KeyRange key = KeyRange.key(engineKey.get());
    for (Map<KeyRange, @Nullable String> ofCache : transaction.evictions.keys.values()) {
      if (ofCache.containsKey(key)) {
        ofCache.put(key, RawValues.digest(value));
      }
    }
  }

  /**
   * Starts the evictions, and returns what the commit must wait for.
   *
   * @param onEvicted receives each key, whose leases need no further revocation
   */
  List<Pending> start(BiConsumer<Evictor, KeyRange> onEvicted) {
    List<Pending> started = new ArrayList<>();
    keys.forEach((evictor, ofCache) -> {
      boolean waits = isWorthWaitingFor(evictor);
      List<Pending> commands = new ArrayList<>();
      Deleter deleter = evictor.newDeleter();
      List<Grant> own = evictor.ownGrants(ofCache.keySet());
      List<KeyRange> batch = new ArrayList<>();
      ofCache.forEach((key, digest) -> {
        onEvicted.accept(evictor, key);
        if (digest == null) {
          batch.add(key);
        } else {
          commands.add(evictor.sequencer().evictOtherValue(key, digest, deleter, own));
        }
      });
      commands.add(evictor.sequencer().evictInBackground(batch, deleter, own));
      if (waits) {
        started.addAll(commands);
      }
    });
    return started;
  }

  /**
   * A commit waits even for background evictions, which could otherwise delete what a template
   * writes next. It does not if Redis has stalled, or if the reply may need this thread.
   */
  private static boolean isWorthWaitingFor(Evictor evictor) {
    return !evictor.evictsInBackground()
        || !(ThreadUtils.isNonBlockingThread() || evictor.sequencer().isStalled());
  }
}
