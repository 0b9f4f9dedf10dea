/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheEvent;
import dev.paddock.internal.cache.entry.MarkerSnapshot;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.fill.FillLease;
import dev.paddock.internal.cache.load.fill.FillWriter;
import dev.paddock.internal.cache.load.waiting.LoadStatus;
import dev.paddock.internal.cache.load.waiting.UnstoredOutcome;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireRequest;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.CacheEvents;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.internal.cache.store.StoreGateway;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A flight's requests for the lease, and what the replies say about other holders. Confined to the
 * flight's serialized tasks, except for the volatile fields.
 */
final class LeaseRequests<K, V> {
  private static final int MAX_RESENDS = 3;
  private static final int MAX_EPOCHS_PER_WAIT = 3;
  private static final int MAX_RELEASES_PER_WAIT = 2;
  private static final long MAX_UNSHARED_LOAD_MILLIS = Duration.ofDays(1).toMillis();

  /** A read of tag versions that was sent together with a lease request. */
  private record EarlyTagRead(
      Set<String> tags, CompletableFuture<@Nullable MarkerSnapshot> versions) {}

  private final FlightTable<K, V> table;
  private final EngineContext engine;
  private final StoreGateway gateway;
  private final CacheEvents events;
  private final StoreKey key;

  /** The owner ID that all polls of one wait use. It is cleared by a grant or a reset. */
  @Nullable String ownerId;

  /** The tags' versions, read just before the latest load; null if unused or the read failed. */
  volatile @Nullable MarkerSnapshot tagVersions;

  /** Whether the callers may load under another holder's lease instead of waiting for it. */
  volatile boolean mayBorrowLease;

  private long sentNanos;
  private long leaseMillis;
  private long extraDeadlineMillis;
  private int resends;
  private long holderExpiryNanos;
  private long holderEpoch;
  private long holderSeq;
  private int epochsSeen;
  private int releasesSeen;
  private boolean contentionReported;

  /** Whether the last request may have overtaken a release that reports this process's outcome. */
  private boolean sentWhileReporting;

  /** The {@link UnstoredOutcome} counter from the last reply, or -1 if it is not being tracked. */
  private long lastUnstoredCounter = -1;

  LeaseRequests(FlightTable<K, V> table, StoreKey key) {
    this.table = table;
    this.engine = table.cache.engine();
    this.gateway = engine.gateway();
    this.events = table.cache.events();
    this.key = key;
    this.holderExpiryNanos = engine.env().nanoTime();
  }

  /**
   * Asks for the value or the lease.
   *
   * @param toRefresh the fresh entry that is to be replaced, if any
   * @param then receives the reply on any thread, or null if the store failed
   */
  void send(
      List<Call<K, V>> calls,
      @Nullable StoredEntry toRefresh,
      FlightMode flightMode,
      Hedging.AcquireArgs args,
      Consumer<@Nullable AcquireReply> then) {
    AcquireRequest.Mode mode =
        toRefresh == null ? AcquireRequest.Mode.NORMAL : AcquireRequest.Mode.REPLACE_STALE;
    StoredEntry seen = toRefresh;
    for (Call<K, V> call : calls) {
      if (call.attemptFlags.isLoadForced()) {
        mode = AcquireRequest.Mode.FORCED;
        seen = null;
        break;
      }
      if (call.attemptFlags.unusableEntry() != null) {
        mode = AcquireRequest.Mode.REPLACE_BROKEN;
        seen = call.attemptFlags.unusableEntry();
      }
    }
    // A caller's first request is usually granted, so the tags' versions are read beside it.
    EarlyTagRead early =
        ownerId == null && !calls.isEmpty() && table.cache.entryFactory().usesMarkers()
            ? new EarlyTagRead(expectedTags(calls, seen), new CompletableFuture<>())
            : null;
    String owner = ownerId == null ? engine.newOwnerId() : ownerId;
    ownerId = owner;
    sentWhileReporting = table.fillWriter.isReportingOutcome(key);
    leaseMillis = table.leaseSizing.leaseMillis();
    sentNanos = engine.env().nanoTime();
    boolean unshared = flightMode == FlightMode.UNSHARED;
    // Nothing renews the record of an unshared load, so it must outlast a slow one.
    long unrenewedMillis =
        unshared
            ? Math.min(table.cache.config().maxLoadTime().toMillis(), MAX_UNSHARED_LOAD_MILLIS)
            : 0;
    AcquireRequest request =
        new AcquireRequest(
            key,
            owner,
            leaseMillis,
            FillWriter.graceMillis(leaseMillis) + unrenewedMillis,
            engine.newEpoch(),
            mode,
            flightMode == FlightMode.DEGRADED,
            seen,
            gateway.timeoutMillis() + extraDeadlineMillis,
            args.encodedStatus(),
            args.takeOverEpoch(),
            args.takeOverSeq(),
            unshared);
    gateway.callIfAvailable(
        table.cache.config().name(),
        "GET_OR_ACQUIRE",
        key,
        () -> gateway.store().acquire(request),
        (reply, error) -> {
          if (error != null && error.mayHaveHappened() && !engine.isClosed()) {
            table.fillWriter.release(key, owner, 0);
          }
          if (reply != null
              && (reply.granted()
                  || reply.status() == AcquireReply.Status.DEGRADED
                  || (mayBorrowLease && reply.isHeldByAnother()))
              && table.cache.entryFactory().usesMarkers()) {
            Set<String> tags =
                expectedTags(calls, reply.entry() != null ? reply.entry() : request.seen());
            CompletionStage<@Nullable MarkerSnapshot> versions =
                early != null && early.tags.equals(tags)
                    ? early.versions
                    : readTagVersions(tags, new CompletableFuture<>());
            versions.thenAccept(snapshot -> then.accept(keep(snapshot, owner) ? reply : null));
          } else {
            then.accept(reply);
          }
        },
        late -> {
          // Release a lease that was granted after the timeout, or it blocks the key until it
          // expires.
          if (late.granted()) {
            table.fillWriter.release(key, owner, 0);
          }
        });
    if (early != null) {
      readTagVersions(early.tags, early.versions);
    }
  }

  /** Returns the tags that the loaded value will have, apart from those that its loader adds. */
  private Set<String> expectedTags(List<Call<K, V>> calls, @Nullable StoredEntry replaced) {
    Set<String> tags = new LinkedHashSet<>();
    if (!calls.isEmpty()) {
      tags.addAll(calls.get(0).options.tags());
    }
    if (replaced != null && !replaced.tags().equals(StoredEntry.UNREADABLE_TAGS)) {
      tags.addAll(replaced.tags());
    }
    return tags;
  }

  /** Reads the tag versions to store with the loaded value. They are null if the read fails. */
  private CompletionStage<@Nullable MarkerSnapshot> readTagVersions(
      Set<String> tags, CompletableFuture<@Nullable MarkerSnapshot> versions) {
    table.cache.entryFactory().snapshotMarkers(tags, (read, error) -> versions.complete(read));
    return versions;
  }

  /** Keeps the tag versions for the load. Without them, it releases the lease as in an outage. */
  private boolean keep(@Nullable MarkerSnapshot versions, String owner) {
    tagVersions = versions;
    if (versions == null && !engine.isClosed()) {
      table.fillWriter.release(key, owner, 0);
    }
    return versions != null;
  }

  /**
   * Returns whether to resend a request that missed its deadline while queued on a healthy
   * connection. It is resent with a longer deadline, at most {@link #MAX_RESENDS} times per flight.
   */
  boolean tryPrepareResend(AcquireReply reply) {
    if (reply.status() != AcquireReply.Status.TOO_LATE || !gateway.hasTimeoutElapsed(sentNanos)) {
      return false;
    }
    extraDeadlineMillis = 2 * (engine.env().nanoTime() - sentNanos) / 1_000_000L;
    return resends++ < MAX_RESENDS;
  }

  /**
   * Returns how much the store's {@link UnstoredOutcome} counter has grown since the last reply,
   * and remembers its new value. Call this before {@link #recordHolder}.
   */
  long takeUnstoredCounterDelta(AcquireReply reply) {
    long before = lastUnstoredCounter;
    // If this process is still adding the outcome of its own load to the counter, postpone the
    // first reading. That outcome is already recorded locally. If it reached the counter after the
    // first reading, it would be counted twice.
    boolean reporting =
        before < 0 && (sentWhileReporting || table.fillWriter.isReportingOutcome(key));
    lastUnstoredCounter = reply.isHeldByAnother() && !reporting ? reply.tally() : -1;
    // Clamp at 0, because the counter wraps around.
    long grown =
        before < 0 ? 0 : Math.max(0, reply.tally() - (reply.epoch() == holderEpoch ? before : 0));
    releasesSeen = grown > 0 ? -1 : releasesSeen;
    return grown;
  }

  void recordHolder(AcquireReply reply) {
    // If the holder changed before the lease expired, the earlier holder released it without
    // storing a value. The exception is a hedge, which takes over a lease that is still held.
    if (reply.epoch() == holderEpoch
        && reply.seq() > holderSeq
        && nanosUntilHolderExpiry() > 0
        && LoadStatus.decode(reply.note()).hedges() == 0) {
      releasesSeen++;
    }
    holderSeq = reply.seq();
    holderExpiryNanos = engine.env().nanoTime() + reply.leftMillis() * 1_000_000L;
  }

  FillLease acceptGrant(AcquireReply reply, FlightMode mode) {
    boolean beside = reply.status() == AcquireReply.Status.DEGRADED;
    boolean degraded = beside && mode != FlightMode.UNSHARED;
    events.onLeaseGranted(key, reply.epoch(), reply.seq(), degraded);
    if (degraded) {
      events.onDegraded(key, CacheEvent.Degraded.How.LOAD);
    }
    return createLease(reply, beside);
  }

  /** Copies the holder's lease, so that this load can store its value without owning one. */
  FillLease borrowLease(AcquireReply reply) {
    return createLease(reply, true);
  }

  private FillLease createLease(AcquireReply reply, boolean borrowed) {
    String holder = requireNonNull(ownerId);
    ownerId = null;
    return new FillLease(
        engine.env(),
        gateway,
        engine.events(),
        table.cache.config().name(),
        key,
        holder,
        reply,
        borrowed,
        sentNanos,
        leaseMillis,
        table.leaseSizing);
  }

  void onHeldByAnother(AcquireReply reply) {
    if (reply.epoch() != holderEpoch) {
      holderEpoch = reply.epoch();
      epochsSeen++;
    }
    if (!contentionReported) {
      contentionReported = true;
      events.onLeaseContended(key, Duration.ofMillis(reply.leftMillis()));
    }
  }

  /** Returns why the callers should load without the lease, or null if they should keep waiting. */
  @Nullable String reasonToStopWaiting(FlightCallers<K, V> callers) {
    if (epochsSeen > MAX_EPOCHS_PER_WAIT && callers.anyHasUsedHalfOfMaxWait()) {
      events.reportUnstorableValue(key, "a key is invalidated faster than it loads");
      return "invalidated faster than loads end";
    }
    // Adaptive waiting ignores MAX_RELEASES_PER_WAIT and uses WaitPolicy.MAX_AWAITED_LOADS.
    return releasesSeen >= MAX_RELEASES_PER_WAIT && !table.waitPolicy.isAdaptive()
        ? "two loads in other processes stored nothing"
        : null;
  }

  long holderEpoch() {
    return holderEpoch;
  }

  long nanosUntilHolderExpiry() {
    return holderExpiryNanos - engine.env().nanoTime();
  }

  void reset() {
    ownerId = null;
    releasesSeen = 0;
    lastUnstoredCounter = -1;
  }
}
