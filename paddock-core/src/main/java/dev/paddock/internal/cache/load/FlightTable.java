/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.Loader;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.cache.adopt.OwnEvictions;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.WaitCounter;
import dev.paddock.internal.cache.entry.EntryCoder;
import dev.paddock.internal.cache.entry.LoadedValue;
import dev.paddock.internal.cache.limit.Bulkhead;
import dev.paddock.internal.cache.load.bulk.BatchingLoader;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.call.ClaimCall;
import dev.paddock.internal.cache.load.call.ReadCallbacks;
import dev.paddock.internal.cache.load.fill.ClearMarks;
import dev.paddock.internal.cache.load.fill.FillWriter;
import dev.paddock.internal.cache.load.fill.LeaseSizing;
import dev.paddock.internal.cache.load.fill.UnseenDeletes;
import dev.paddock.internal.cache.load.waiting.FallbackHandler;
import dev.paddock.internal.cache.load.waiting.WaitExceptions;
import dev.paddock.internal.cache.load.waiting.WaitPolicy;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The in-flight loads of one cache: starts them, lets calls join them, and limits their number. */
public final class FlightTable<K, V> {
  private static final int MAX_CONCURRENT_REFRESHES = 64;
  private static final int MAX_QUEUED_REFRESHES = 10_000;
  private static final int MAX_LOADER_THREADS = 256;

  public final WaitPolicy waitPolicy;
  public final WaitCounter waitCounter = new WaitCounter();
  public final UnseenDeletes unseenDeletes;
  public final OwnEvictions ownEvictions;
  final CacheContext<K, V> cache;
  final ReadCallbacks<K, V> readCallbacks;
  final FallbackHandler<K, V> fallbackHandler;
  final LeaseSizing leaseSizing;
  final FillWriter fillWriter;
  final ReceiptPolicy receiptPolicy;

  /** Whether a second load may follow the first one after a write. */
  final boolean repeatsLoads;

  /** Null unless the cache is adopted and repeats loads. */
  final @Nullable ClearMarks clearMarks;

  final Bulkhead.CacheLimit bulkhead;

  private final Bulkhead refreshBulkhead =
      new Bulkhead(MAX_CONCURRENT_REFRESHES, MAX_QUEUED_REFRESHES);
  final Bulkhead.CacheLimit refreshLimit =
      refreshBulkhead.partition(Bulkhead.NO_LIMIT, Bulkhead.NO_LIMIT);
  private final Bulkhead.CacheLimit loaderThreadLimit =
      new Bulkhead(MAX_LOADER_THREADS, Bulkhead.NO_LIMIT)
          .partition(Bulkhead.NO_LIMIT, Bulkhead.NO_LIMIT);
  private final Map<StoreKey, Flight<K, V>> joinableFlights = new ConcurrentHashMap<>();
  private final Map<StoreKey, Flight<K, V>> localOnlyFlights = new ConcurrentHashMap<>();

  /** All flights by ID. They are sorted so that closing is deterministic. */
  private final Map<Long, Flight<K, V>> flightsById = new ConcurrentSkipListMap<>();

  /** All flights by key. The sets are accessed only inside the map's atomic operations. */
  private final Map<StoreKey, Set<Flight<K, V>>> flightsByKey = new ConcurrentHashMap<>();

  private final AtomicLong lastFlightId = new AtomicLong();

  public FlightTable(CacheContext<K, V> cache, Bulkhead gate, ReadCallbacks<K, V> readCallbacks) {
    this.cache = cache;
    this.readCallbacks = readCallbacks;
    this.waitPolicy = new WaitPolicy(cache);

    this.leaseSizing =
        new LeaseSizing(cache.engine().env(), cache.engine().events(), cache.config());
    this.fillWriter = new FillWriter(cache, leaseSizing);
    this.unseenDeletes = new UnseenDeletes(cache.config());
    this.ownEvictions = new OwnEvictions(cache.engine().env()::nanoTime);
    this.receiptPolicy = new ReceiptPolicy(cache);
    this.clearMarks = RawValues.marksEvictions(cache.config()) ? new ClearMarks(cache) : null;
    this.repeatsLoads = clearMarks != null || !(cache.config().keyFormat() instanceof RawValues);
    this.bulkhead =
        gate.partition(cache.config().maxConcurrentLoads(), cache.config().maxQueuedLoads());
    this.fallbackHandler =
        new FallbackHandler<>(
            cache,
            readCallbacks,
            waitPolicy,
            new WaitExceptions(cache, bulkhead.hasProcessLimit()));
  }

  /** Keeps one permit of each load limit for callers that hold a database connection. */
  public void reserveConnectionHolderPermits() {
    bulkhead.reservePermit();
    if (cache.limiter() != null) {
      cache.limiter().reservePermit();
    }
  }

  public void suspectOutage() {
    if (cache.limiter() != null) {
      cache.limiter().suspectOutage();
    }
  }

  /** Releases the fill leases and the unused permits. Running loads continue. */
  public CompletableFuture<?> releaseLeases() {
    List<CompletableFuture<?>> releases = new ArrayList<>();
    allFlights().forEach(flight -> releases.add(flight.stop(false)));
    if (cache.limiter() != null) {
      releases.add(cache.limiter().unregister(false));
    }
    return CompletableFuture.allOf(releases.toArray(CompletableFuture[]::new));
  }

  /** Returns a live view of the keys that have a flight. */
  public Set<StoreKey> keys() {
    return flightsByKey.keySet();
  }

  public Collection<Flight<K, V>> allFlights() {
    return flightsById.values();
  }

  /**
   * Returns whether this flight's load may be the first to store a value for a newer flight's
   * callers. Only the key's oldest and newest running loads qualify.
   */
  boolean mayServeNewerFlights(Flight<K, V> flight) {
    List<Flight<K, V>> all = copyFlightsOf(flight.key());
    boolean hasNewerFlight = all.stream().anyMatch(other -> other.id > flight.id);
    all.removeIf(other -> other.state() != FlightState.LOADING);
    return hasNewerFlight
        && (all.stream().noneMatch(other -> other.id < flight.id)
            || all.stream().noneMatch(other -> other.id > flight.id));
  }

  int countUnsharedFlights(StoreKey key) {
    return (int)
        copyFlightsOf(key).stream().filter(each -> each.mode == FlightMode.UNSHARED).count();
  }

  private List<Flight<K, V>> copyFlightsOf(StoreKey key) {
    List<Flight<K, V>> all = new ArrayList<>();
    flightsByKey.computeIfPresent(
        key,
        (_, flights) -> {
          all.addAll(flights);
          return flights;
        });
    return all;
  }

  /** Returns whether a read would most likely find nothing and join a flight. */
  public boolean isMissKnown(StoreKey key) {
    Flight<K, V> flight = joinableFlights.get(key);
    return flight != null && flight.lastReadMissed();
  }

  /**
   * Adds calls to their key's flight, or starts separate loads for those that must not wait. {@code
   * missKnown} means that a read has just missed.
   */
  public void joinOrStart(List<Call<K, V>> calls, boolean missKnown) {
    List<Call<K, V>> sharing = new ArrayList<>(calls.size());
    for (Call<K, V> call : calls) {
      boolean bypasses = waitPolicy.recordCallAndCheckBypass(call);
      if (call.mayHaveUncommittedChange()) {
        loadAlone(call, FlightMode.UNSHARED);
      } else if (bypasses) {
        loadAlone(call, FlightMode.BYPASS);
      } else {
        sharing.add(call);
      }
    }
    Flight<K, V> running = sharing.isEmpty() ? null : startIfAbsent(sharing, missKnown);
    if (running != null) {
      sharing.forEach(running::join);
    }
  }

  /** Returns the key's joinable flight, or starts one for the calls and returns null. */
  private @Nullable Flight<K, V> startIfAbsent(List<Call<K, V>> calls, boolean missKnown) {
    StoreKey key = calls.get(0).storeKey;
    Map<StoreKey, Flight<K, V>> flights =
        calls.get(0).attemptFlags.isLocalOnly() ? localOnlyFlights : joinableFlights;
    Flight<K, V> running = flights.get(key);
    if (running == null) {
      FlightMode mode =
          calls.get(0).mayHaveUncommittedChange() ? FlightMode.UNSHARED : FlightMode.SHARED;
      Flight<K, V> flight =
          new Flight<>(lastFlightId.incrementAndGet(), this, key, mode, null, missKnown);
      running = flights.putIfAbsent(key, flight);
      if (running == null) {
        registerAndStart(flight, calls, null);
      }
    }
    return running;
  }

  /**
   * Starts a refresh, in the background or for the caller to run.
   *
   * @param early whether the entry is still fresh
   * @return false if the key already has a joinable flight
   */
  public boolean tryStartRefresh(Call<K, V> call, StoredEntry entry, boolean early) {
    if (joinableFlights.containsKey(call.storeKey)) {
      return false;
    }
    Flight<K, V> flight = newFlight(call.storeKey, FlightMode.SHARED, early ? entry : null);
    if (joinableFlights.putIfAbsent(call.storeKey, flight) != null) {
      return false;
    }
    if (call.refreshesOnCaller(cache)) {
      call.startRefreshing(entry);
      registerAndStart(flight, List.of(call), null);
    } else {
      registerAndStart(flight, List.of(), LoadAttempt.BackgroundLoad.of(call));
    }
    return true;
  }

  /** Starts an early refresh in an adopted cache, in a flight that other callers cannot join. */
  public void startUnsharedRefresh(ClaimCall<K, V> call, StoredEntry entry) {
    call.startRefreshing(null);
    registerAndStart(newFlight(call.storeKey, FlightMode.REFRESH, entry), List.of(call), null);
  }

  /** Submits a bulk load as one background refresh. Returns false if it is rejected. */
  public boolean trySubmitRefreshBatch(Call.Step step) {
    if (cache.limiter() != null) {
      // Skip the refresh queue to avoid a deadlock. The batch already holds a fleet-wide permit,
      // and the refreshes in the queue may be waiting for that permit.
      return cache.engine().execute(step::run);
    }
    return refreshBulkhead.submit(
        cache.engine(),
        release -> {
          try {
            step.run();
          } finally {
            release.run();
          }
        });
  }

  /** Lets a call load by itself, within the load limits. Nothing is shared or stored. */
  public void loadUncached(Call<K, V> call) {
    loadAlone(call, FlightMode.UNCACHED);
  }

  /** Lets a call stop waiting and run its own load, whose value can still be stored. */
  void loadWithoutWaiting(Call<K, V> call) {
    if (!call.tryLoadAlone()) {
      call.attemptFlags.forceLoadIfRefresh();
      loadAlone(call, FlightMode.BYPASS);
    }
  }

  void loadUncachedTogether(List<Call<K, V>> calls) {
    registerAndStart(newFlight(calls.get(0).storeKey, FlightMode.UNCACHED, null), calls, null);
  }

  void loadAlone(Call<K, V> call, FlightMode mode) {
    registerAndStart(newFlight(call.storeKey, mode, null), List.of(call), null);
  }

  private Flight<K, V> newFlight(
      StoreKey key, FlightMode mode, @Nullable StoredEntry entryToRefresh) {
    return new Flight<>(lastFlightId.incrementAndGet(), this, key, mode, entryToRefresh, false);
  }

  private void registerAndStart(
      Flight<K, V> flight,
      List<Call<K, V>> calls,
      LoadAttempt.@Nullable BackgroundLoad<K, V> background) {
    flightsById.put(flight.id, flight);
    flightsByKey.compute(
        flight.key(),
        (key, known) -> {
          Set<Flight<K, V>> flights = known == null ? new HashSet<>(2) : known;
          flights.add(flight);
          return flights;
        });
    Bulkhead.CacheLimit limit = null;
    if (background != null) {
      limit = background.isBatch() ? null : refreshLimit;
    } else if (!bulkhead.isLimited() && calls.stream().allMatch(this::mayQueueForThread)) {
      limit = loaderThreadLimit;
    }
    flight.begin(calls, background, limit);
  }

  /** Returns whether a call's load needs an executor thread and can safely queue for one. */
  boolean mayQueueForThread(Call<K, V> call) {
    return !call.blocksCallerThread()
        && !call.insideLoader
        && !LoadRun.isAsynchronous(requireNonNull(call.loader))
        && !cache.loadsOnExecutor();
  }

  public void runLoaderDirectly(Call<K, V> call, Loader<K, V> loader) {
    LoadRun<K, V> run =
        new LoadRun<>(
            call.key,
            call.storeKey,
            call.bypassesCache() && loader instanceof BatchingLoader<K, V> batches
                ? batches.sameThreadLoader()
                : loader,
            null,
            cache,
            () -> null,
            ended -> {
              Throwable failure = ended.failure();
              if (failure == null) {
                call.answer(LoadedValue.toLookup(ended.value()));
              } else if (ended.failedByInterrupt() && call.blocksCallerThread()) {
                call.fail(
                    new PaddockInterruptedException(
                        "interrupted while loading " + call.storeKey, failure));
              } else {
                fallbackHandler.answer(
                    call, FallbackHandler.Reason.OWN_LOAD_FAILED, Duration.ZERO, failure);
              }
            });
    run.callerPermits = call.enclosingLoadPermits();
    call.execute(
        new Call.Step() {
          @Override
          public void run() {
            run.run(call.stepContext());
          }

          @Override
          public boolean handlesOwnFailure() {
            return true;
          }
        });
  }

  public boolean tryServeOutageValue(Call<K, V> call) {
    LoadedValue<V> kept =
        call.explicitRefresh || !call.options.isStaleAllowed()
            ? null
            : cache.local().outageValue(call.storeKey);
    if (kept == null) {
      return false;
    }
    cache.events().onOutageValueServed(call.storeKey);
    shareValue(call, kept);
    return true;
  }

  void shareValue(Call<K, V> call, LoadedValue<V> loaded) {
    shareValue(call, loaded, () -> {}, () -> loadAlone(call, FlightMode.UNCACHED));
  }

  /**
   * Answers a call that has moved to another flight. If the value cannot be copied, the call keeps
   * waiting there.
   */
  void shareWithFormerWaiter(Call<K, V> call, LoadedValue<V> loaded) {
    if (!call.hasEnded()) {
      shareValue(call, loaded, call::onAnsweredByFormerFlight, () -> {});
    }
  }

  private void shareValue(
      Call<K, V> call, LoadedValue<V> loaded, Runnable beforeAnswer, Runnable ifNotCopied) {
    if (!cache.config().copyValues() || loaded.value() == null) {
      beforeAnswer.run();
      call.reportAvoidedLoad(cache.events());
      call.answer(LoadedValue.toLookup(loaded.value()));
      return;
    }
    EntryCoder.Payload payload = loaded.payload();
    call.execute(() -> {
      V copy = payload == null ? null : cache.coder().decodeCopy(payload);
      if (copy == null && cache.coder().requiresCopies) {
        ifNotCopied.run();
      } else {
        beforeAnswer.run();
        call.reportAvoidedLoad(cache.events());
        call.answerInline(LoadedValue.toLookup(copy != null ? copy : loaded.value()));
      }
    });
  }

  /** Discards the local copies of a key and keeps new callers from joining its current load. */
  public void detachLoads(StoreKey key) {
    detachLoads(key, null);
  }

  void detachLoads(StoreKey key, @Nullable Flight<K, V> except) {
    cache.local().changed(key);
    flightsByKey.computeIfPresent(
        key,
        (same, flights) -> {
          flights.stream().filter(each -> each != except).forEach(Flight::markKeyChanged);
          return flights;
        });
    Flight<K, V> flight = joinableFlights.get(key);
    if (flight != null && flight != except && joinableFlights.remove(key, flight)) {
      flight.endIfBackingOff();
    }
  }

  /**
   * Returns a live view of the keys that are being loaded without the store. Removing a key from
   * the view keeps new callers from joining that key's flight.
   */
  public Set<StoreKey> localOnlyFlightKeys() {
    return localOnlyFlights.keySet();
  }

  boolean isJoinable(StoreKey key, Flight<K, V> flight) {
    return joinableFlights.get(key) == flight || localOnlyFlights.get(key) == flight;
  }

  public void detachMatchingLoads(Predicate<StoreKey> test) {
    flightsById.values().stream().map(Flight::key).filter(test).forEach(this::detachLoads);
  }

  void makeUnjoinable(StoreKey key, Flight<K, V> flight) {
    joinableFlights.remove(key, flight);
    localOnlyFlights.remove(key, flight);
  }

  void unregister(Flight<K, V> flight) {
    flightsById.remove(flight.id);
    flightsByKey.computeIfPresent(
        flight.key(),
        (key, flights) -> flights.remove(flight) && flights.isEmpty() ? null : flights);
  }
}
