/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheEvent.LoadEnd;
import dev.paddock.Loader;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.entry.EntryCoder;
import dev.paddock.internal.cache.entry.EntryFactory;
import dev.paddock.internal.cache.entry.LoadedValue;
import dev.paddock.internal.cache.entry.MarkerSnapshot;
import dev.paddock.internal.cache.load.bulk.BulkLoad;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.call.ClaimCall;
import dev.paddock.internal.cache.load.fill.FillLease;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to load a key: who runs the loader, and how the result is stored. The loader, options
 * and context all come from {@link #loadingCall}. Confined to its flight's serialized tasks.
 */
final class LoadAttempt<K, V> {
  /** A load that runs without a waiting caller, such as the refresh after a stale hit. */
  record BackgroundLoad<K, V>(Call<K, V> call, Loader<K, V> loader) {
    static <K, V> BackgroundLoad<K, V> of(Call<K, V> call) {
      return new BackgroundLoad<>(call, requireNonNull(call.backgroundLoader()));
    }

    boolean isBatch() {
      return loader instanceof BulkLoad;
    }

    void withdrawFromBatch() {
      if (loader instanceof BulkLoad<K, V> batch) {
        batch.stopWaitingFor(call.storeKey);
      }
    }
  }

  /**
   * What a load learns from its lease request.
   *
   * @param replacedEntry the old value that came with the grant, if any
   * @param tagVersions the tags' versions when the lease was granted; null if the cache uses none
   */
  record StartConditions(
      StoreCondition store,
      @Nullable StoredEntry replacedEntry,
      @Nullable MarkerSnapshot tagVersions) {}

  final long startNanos;
  private final long startMillis;
  private final AtomicLong expectedChangeCount;
  private final CacheContext<K, V> cache;
  private final StoreKey key;

  /** The lease that this load owns, or the expired one of an unshared load; otherwise null. */
  private final @Nullable FillLease lease;

  private final @Nullable StoredEntry oldEntry;
  final StoreCondition storeCondition;
  final @Nullable MarkerSnapshot tagVersions;

  /** Whether the load has a lease, owned or borrowed, and may therefore store its result. */
  final boolean mayStoreResult;

  final AcquireReply.Reason loadReason;

  final Flight<K, V> flight;
  final LoadSupervisor<K, V> supervisor;

  /** Completes, with the fill's outcome if there is one, when the flight has used the result. */
  final CompletableFuture<@Nullable FillOutcome> resultHandled = new CompletableFuture<>();

  /** Whether the flight was removed from the {@link FlightTable}, so that writes cannot find it. */
  volatile boolean flightUnregistered;

  volatile boolean keyChangedLocally;

  /** Whether the loader has returned a value that will be stored when its caller commits. */
  volatile boolean awaitsCommit;

  /** The caller that runs the loader; null for a background load or a cache with load timeouts. */
  @Nullable Call<K, V> leader;

  @Nullable Call<K, V> loadingCall;

  @Nullable LoadPermits<K, V> permits;

  /** Whether the caller found a value after all, and did not run its method. */
  volatile boolean loadAvoided;

  final SecondLoad secondLoad;

  private boolean inBackground;
  private @Nullable LoadRun<K, V> run;
  private boolean endReported;
  private long loadNanos;

  LoadAttempt(
      Flight<K, V> flight,
      LoadSupervisor<K, V> supervisor,
      FlightTable<K, V> table,
      FlightLease current,
      StartConditions startState) {
    this.cache = table.cache;
    this.secondLoad = new SecondLoad(this, table);
    this.flight = flight;
    this.key = flight.key();
    this.supervisor = supervisor;
    this.lease = current.getIfNamed();
    this.mayStoreResult = current.isPresent();
    FillLease held = current.get();
    this.loadReason = held == null ? AcquireReply.Reason.USUAL : held.reason;
    this.storeCondition = startState.store();
    this.oldEntry = startState.replacedEntry();
    this.tagVersions = startState.tagVersions();
    this.expectedChangeCount = new AtomicLong(cache.local().invalidationCount(key));
    this.startNanos = cache.engine().env().nanoTime();
    this.startMillis = cache.engine().gateway().store().earliestMillis(key);
    if (lease != null
        && (loadReason == AcquireReply.Reason.CONFIRMATION
            || loadReason == AcquireReply.Reason.SECOND_LOAD)) {
      cache.events().onConfirmingLoadStarted(key);
    }
    cache.events().onLoadStarted(key, lease != null && !lease.refused);
    if (lease != null) {
      secondLoad.onStart();
      lease.afterEachRenewal(secondLoad::lookForClear);
    }
  }

  /**
   * Starts the loader of the first caller that still waits, or else the background loader.
   *
   * @param onEnd runs on the thread where the loader ended
   * @param onLeaderLeft runs if the chosen call ends before its loader starts
   * @return false if no loader could be started
   */
  boolean tryStartLoader(
      List<Call<K, V>> callers,
      @Nullable BackgroundLoad<K, V> background,
      Runnable onEnd,
      Runnable onLeaderLeft) {
    for (Call<K, V> call : callers) {
      Loader<K, V> loader = requireNonNull(call.loader);
      if (call.loadsOnExecutor(cache)) {
        return runOnExecutor(call, loader, onEnd);
      }
      LoadRun<K, V> next = createRun(call, loader, true, onEnd);
      Call.Step step =
          new Call.Step() {
            @Override
            public void run() {
              next.run(call.stepContext());
            }

            @Override
            public void onDropped() {
              onLeaderLeft.run();
            }

            @Override
            public boolean handlesOwnFailure() {
              return true;
            }
          };
      if (call.execute(step)) {
        return true;
      }
    }
    inBackground = true;
    return background != null && runOnExecutor(background.call, background.loader, onEnd);
  }

  private boolean runOnExecutor(Call<K, V> call, Loader<K, V> loader, Runnable onEnd) {
    LoadRun<K, V> next = createRun(call, loader, false, onEnd);
    return cache.engine().execute(() -> next.run(call.context()));
  }

  private LoadRun<K, V> createRun(
      Call<K, V> call, Loader<K, V> loader, boolean leads, Runnable onEnd) {
    loadingCall = call;
    call.onChosenToLoad();
    leader = leads ? call : null;
    run =
        new LoadRun<>(
            call.key,
            key,
            loader,
            lease == null || lease.borrowed ? null : lease,
            cache,
            () -> oldEntry == null ? null : cache.policy().decodeStale(key, startNanos, oldEntry),
            ended -> {
              if (ended.failure() == null) {
                if (leads) {
                  call.onLoaderReturned();
                }
                encodeResult(ended);
              }
              onEnd.run();
            });
    run.permits = permits;
    run.attempt = this;
    return run;
  }

  /** Encodes the value on the loader's thread, both for storing it and for copying it. */
  private void encodeResult(LoadRun<K, V> endedRun) {
    if (endedRun.isCachingSkipped()) {
      return;
    }
    try {
      EntryCoder.Payload payload = cache.coder().encode(endedRun.value());
      endedRun.encodedValue = payload;
      if (requireNonNull(loadingCall).isConditionalPut() && !cache.coder().fitsSizeLimit(payload)) {
        // Its caller would otherwise be told that it has stored the value.
        endedRun.failWith(cache.newOversizedPutException(key));
      }
    } catch (RuntimeException | Error e) {
      cache.events().reportUnstorableValue(key, "the codec could not encode a value");
      if (mayStoreResult) {
        endedRun.failWith(e);
      }
    }
  }

  /** Returns whether the application stores the value itself, and the load only signals that. */
  boolean loadsSignalKey() {
    return loadingCall instanceof ClaimCall
        && KeyRange.key((byte[]) currentRun().key()).hasSignalPrefix();
  }

  LoadRun<K, V> currentRun() {
    return requireNonNull(run);
  }

  LoadedValue<V> result() {
    return new LoadedValue<>(currentRun().value(), currentRun().encodedValue);
  }

  /** Returns whether a caller's thread is inside the loader and can't leave it. */
  boolean blocksThreadOf(Call<K, V> call) {
    return call.equals(leader) && call.blocksCallerThread() && !currentRun().isNonBlocking();
  }

  @SuppressWarnings("ReferenceEquality") // EngineContexts are compared by identity.
  boolean sharesEngineWith(CacheContext<?, ?> other) {
    return cache.engine() == other.engine();
  }

  @Nullable String leaseOwner() {
    return lease == null ? null : lease.owner;
  }

  long leaseEpoch() {
    return requireNonNull(lease).epoch;
  }

  /** Returns whether the key still had a usable value when this load got its lease. */
  boolean isRefresh() {
    return oldEntry != null;
  }

  long elapsedNanos() {
    return cache.engine().env().nanoTime() - startNanos;
  }

  void reportEnd(LoadEnd end) {
    if (!endReported) {
      endReported = true;
      loadNanos = elapsedNanos();
      cache
          .events()
          .onLoadEnded(key, Duration.ofNanos(loadNanos), loadAvoided ? LoadEnd.AVOIDED : end);
      if ((end == LoadEnd.LOADED || end == LoadEnd.ABSENT)
          && (inBackground || requireNonNull(loadingCall).isRefreshing())) {
        cache.events().onRefreshed(key);
      }
    }
  }

  /** Returns the duration of the ended load, excluding any wait for a commit. */
  long loadNanos() {
    return loadNanos;
  }

  /** Returns whether this process knows of no invalidation since the load began. */
  boolean isKeyUnchanged() {
    return !flightUnregistered && expectedChangeCount.get() == cache.local().invalidationCount(key);
  }

  void ignoreOwnWrite() {
    expectedChangeCount.incrementAndGet();
  }

  /**
   * Returns whether a caller that joined mid-load may use the result, although the store has not
   * ruled out an invalidation. A call that began before the load may. Later ones share the next
   * load instead, unless they have no time for that.
   */
  boolean mayShareUnconfirmed(Call<K, V> call) {
    return call.firstStartNanos() - startNanos < 0
        || (mayAwaitUnconfirmed(call) && !secondLoad.isAffordable());
  }

  /** Returns whether a call began before the load, or both skip the store. */
  boolean mayAwaitUnconfirmed(Call<K, V> call) {
    return call.startNanos - startNanos < 0
        || call.attemptFlags.isLocalOnly()
        || (storeCondition == StoreCondition.FAILED
            && call.attemptFlags.skipsStore()
            && isKeyUnchanged());
  }

  /** Returns false if the value's tags or cache may have been invalidated during the load. */
  boolean areTagsCurrent(@Nullable FillRequest fill) {
    return fill == null
        ? cache.policy().mayShareLoadedValue(tagVersions, tags(), startMillis)
        : cache
            .policy()
            .mayShareLoadedValue(tagVersions, fill.entry().tags(), fill.entry().loadStartMillis());
  }

  boolean mayShareWith(Call<K, V> call) {
    boolean plain = !call.hasClaimant() && !requireNonNull(loadingCall).hasClaimant();
    return isCacheable() || (plain && !currentRun().isCachingSkipped());
  }

  boolean isCacheable() {
    return !currentRun().isCachingSkipped()
        && (currentRun().value() != null
            || currentRun().timeToLiveOverride() != null
            || !cache.config().negativeTimeToLive().isZero());
  }

  private EntryFactory.Ttl ttl() {
    Duration own = currentRun().timeToLiveOverride();
    if (own == null && currentRun().value() != null) {
      own = requireNonNull(loadingCall).options.timeToLive();
    }
    return cache
        .entryFactory()
        .ttl(own, currentRun().value() == null, currentRun().staleWindowOverride());
  }

  private List<String> tags() {
    Call<K, V> call = requireNonNull(loadingCall);
    boolean inherit =
        (call.explicitRefresh && call.options.tags().isEmpty())
            || (currentRun().keepsStaleValue() && currentRun().tags().isEmpty());
    return cache
        .entryFactory()
        .mergeTags(currentRun().tags(), call.options.tags(), oldEntry, inherit);
  }

  @Nullable FillRequest prepareFill(FillLease held) {
    if (!isCacheable()) {
      boolean obsolete = !currentRun().isCachingSkipped() || !cache.config().shareUncachedResults();
      return (oldEntry != null && obsolete)
              || requireNonNull(loadingCall).attemptFlags.replacesStaleValue()
          ? newFillRequest(held, cache.coder().encode(null), EntryFactory.EXPIRE_NOW)
          : null;
    }
    EntryCoder.Payload payload = requireNonNull(currentRun().encodedValue);
    if (cache.coder().fitsSizeLimit(payload)) {
      return newFillRequest(held, payload, ttl());
    }
    String reason = "the value is larger than maxValueBytes = " + cache.config().maxValueBytes();
    cache.events().onNotStored(key, reason);
    cache.events().reportUnstorableValue(key, reason);
    return null;
  }

  private FillRequest newFillRequest(
      FillLease held, EntryCoder.Payload payload, EntryFactory.Ttl ttl) {
    EntryFactory.LoadMetadata origin =
        new EntryFactory.LoadMetadata(
            startMillis, startNanos, elapsedNanos(), held.epoch, held.seq);
    return new FillRequest(
        key,
        held.owner,
        cache.entryFactory().create(key, payload, ttl, tags(), origin),
        ttl.hardMillis());
  }

  void keepValueForOutage() {
    if (isCacheable()) {
      cache.local().keepForOutage(key, expectedChangeCount.get(), result(), ttl().softMillis());
    } else if (!currentRun().isCachingSkipped()) {
      cache.local().dropLocalCopies(key);
    }
  }

  void keepFailureForBackoff(Throwable failure, Duration backoff) {
    if (!backoff.isZero()) {
      cache.local().keepFailure(key, expectedChangeCount.get(), failure, backoff.toNanos());
    }
  }
}
