/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.transaction;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.WriteSequencer.Pending;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import dev.paddock.spring.boot.internal.context.ScopedThreadLocal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The evicted keys whose leases a transaction revokes again when it commits. A load that began
 * between the eviction and the commit may have read the old row, and must neither store it nor
 * answer later callers. {@link CommitEvictions} removes the rows that quick loads have already
 * stored. Outside a transaction, the leases of a {@code beforeInvocation} eviction are revoked
 * again when the annotated method ends.
 */
public final class CommitRevocations {
  public interface Revoker {
    /** Starts revoking leases. Returns null if the commit must not wait for that. */
    @Nullable Pending revokeLeases(Collection<KeyRange> ranges);

    /** Starts revoking leases. A value stored after the future completes is not affected. */
    default CompletableFuture<?> revokeLeasesAsync(Collection<KeyRange> ranges) {
      revokeLeases(ranges);
      return CompletableFuture.completedFuture(true);
    }

    default void onRevocationTimeout() {}
  }

  private record Started(@Nullable Pending pending, Runnable onTimeout) {}

  private record BackgroundRevoker(Revoker delegate) implements Revoker {
    @Override
    public @Nullable Pending revokeLeases(Collection<KeyRange> ranges) {
      delegate.revokeLeases(ranges);
      return null;
    }
  }

  /** Collects the {@code beforeInvocation} evictions of the current annotated method. */
  private static final ScopedThreadLocal<CommitRevocations> CURRENT_METHOD_REVOCATIONS =
      new ScopedThreadLocal<>();

  private final Map<Revoker, Set<KeyRange>> evictions = new LinkedHashMap<>();

  private final Map<KeyRange, Predicate<KeyRange>> matchersByPattern = new HashMap<>();

  /**
   * Runs an eviction, and collects its keys in this object so that their leases can be revoked
   * again. In a read-write transaction, the transaction's own instance collects them instead.
   */
  public void collectEvictedKeys(Runnable eviction) {
    CURRENT_METHOD_REVOCATIONS.runWith(this, eviction);
  }

  /** Returns whether this thread is running a {@code beforeInvocation} eviction. */
  public static boolean isBeforeInvocation() {
    return CURRENT_METHOD_REVOCATIONS.get() != null;
  }

  public boolean isEmpty() {
    return evictions.isEmpty();
  }

  /** Revokes leases now and again at the commit, without waiting either time. */
  public static void revokeNowAndLater(Revoker revoker, List<KeyRange> ranges) {
    Revoker unawaited = new BackgroundRevoker(revoker);
    unawaited.revokeLeases(ranges);
    ranges.forEach(range -> revokeAgainLater(unawaited, range));
  }

  /**
   * Remembers evicted keys, so that their leases are revoked again when this thread's read-write
   * transaction commits. Outside such a transaction, {@link #collectEvictedKeys} gets the keys.
   */
  public static void revokeAgainLater(Revoker revoker, KeyRange range) {
    ThreadEvictions.add(range);
    CommitRevocations own =
        CurrentTransaction.isReadWrite()
            ? CacheTransaction.getOrRegister().revocations
            : CURRENT_METHOD_REVOCATIONS.get();
    if (own != null) {
      own.evictions.computeIfAbsent(revoker, any -> new LinkedHashSet<>()).add(range);
      if (range.isPattern()) {
        own.matchersByPattern.computeIfAbsent(range, KeyRange::matcher);
      }
    }
  }

  /** Returns how many ranges this thread's transaction will revoke with a revoker. */
  public static int countInTransaction(Revoker revoker) {
    CacheTransaction transaction = CacheTransaction.current();
    return transaction == null
        ? 0
        : transaction.revocations.evictions.getOrDefault(revoker, Set.of()).size();
  }

  /**
   * If this thread's transaction has evicted or cleared the key, revokes the key's leases and
   * returns true. The leases must go because running loads may have read the old database row.
   */
  public static boolean revokeIfEvicted(Protector protector, byte[] engineKey) {
    CacheTransaction transaction = CacheTransaction.current();
    if (transaction == null) {
      return false;
    }
    KeyRange key = KeyRange.key(engineKey);
    CommitRevocations own = transaction.revocations;
    for (Map.Entry<Revoker, Set<KeyRange>> each : own.evictions.entrySet()) {
      Set<KeyRange> ranges = each.getValue();
      if (ranges.contains(key)
          || own.matchersByPattern.entrySet().stream()
              .anyMatch(clear -> ranges.contains(clear.getKey()) && clear.getValue().test(key))) {
        each.getKey().revokeLeases(List.of(key));
        protector.writeSequencer().awaitPending(engineKey);
        return true;
      }
    }
    return false;
  }

  /**
   * Revokes the leases without blocking. The keys stay in this object, because a method that
   * returns a publisher needs this revocation once for each subscriber.
   */
  public CompletableFuture<?> revokeAsync() {
    return CompletableFuture.allOf(
        evictions.entrySet().stream()
            .map(each -> each.getKey().revokeLeasesAsync(each.getValue()))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Repeats a transaction's evictions, and then works like {@link #revokeAndWait()}. */
  void evictAndWait(CommitEvictions repeats) {
    List<Started> started = new ArrayList<>();
    repeats
        .start((evictor, key) -> requireNonNull(evictions.get(evictor)).remove(key))
        .forEach(pending -> started.add(new Started(pending, () -> {})));
    revokeAndWait(started);
  }

  /** Revokes the leases, and waits for as long as Redis keeps answering. */
  public void revokeAndWait() {
    revokeAndWait(new ArrayList<>());
  }

  private void revokeAndWait(List<Started> started) {
    evictions.forEach((revoker, ranges) ->
        started.add(new Started(revoker.revokeLeases(ranges), revoker::onRevocationTimeout)));
    evictions.clear();
    for (Started each : started) {
      Pending pending = each.pending;
      if (pending != null && pending.whenSettled().join() && !pending.isDone()) {
        each.onTimeout.run();
        return;
      }
    }
  }
}
