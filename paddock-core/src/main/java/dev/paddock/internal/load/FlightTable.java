/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.Loader;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.claim.WaitCounter;
import dev.paddock.internal.entry.EntryCoder;
import dev.paddock.internal.entry.LoadedValue;
import dev.paddock.internal.limit.LoadGate;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoredEntry;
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
  private static final int MAX_REFRESHES = 64;
  private static final int MAX_QUEUED_REFRESHES = 10_000;
  private static final int MAX_LOADER_THREADS = 256;

  public final WaitPolicy waitPolicy;
  public final WaitCounter waits = new WaitCounter();
  public final KeysInDoubt keysInDoubt;
  final CacheParts<K, V> cache;
  final ReadCallbacks<K, V> reads;
  final Fallbacks<K, V> fallbacks;
  final LeaseSizing leaseSizing;
  final FillWriter writer;
  final Receipts receipts;
  final LoadGate.Partition bulkhead;

  private final LoadGate refreshGate = new LoadGate(MAX_REFRESHES, MAX_QUEUED_REFRESHES);
  final LoadGate.Partition refreshes = refreshGate.partition(LoadGate.NO_LIMIT, LoadGate.NO_LIMIT);
  private final LoadGate.Partition loaderThreads =
      new LoadGate(MAX_LOADER_THREADS, LoadGate.NO_LIMIT)
          .partition(LoadGate.NO_LIMIT, LoadGate.NO_LIMIT);
  private final Map<StoreKey, Flight<K, V>> joinable = new ConcurrentHashMap<>();

  /** The flights of calls that {@linkplain NextAttempt#isInProcess avoid the store}. */
  private final Map<StoreKey, Flight<K, V>> localOnlyFlights = new ConcurrentHashMap<>();

  /** All flights by ID. They are sorted so that closing is deterministic. */
  private final Map<Long, Flight<K, V>> all = new ConcurrentSkipListMap<>();

  /** All flights by key. The sets are accessed only inside the map's atomic operations. */
  private final Map<StoreKey, Set<Flight<K, V>>> byKey = new ConcurrentHashMap<>();

  private final AtomicLong ids = new AtomicLong();

  public FlightTable(CacheParts<K, V> cache, LoadGate gate, ReadCallbacks<K, V> reads) {
    this.cache = cache;
    this.reads = reads;
    this.waitPolicy = new WaitPolicy(cache);

    this.leaseSizing =
        new LeaseSizing(cache.engine().env(), cache.engine().events(), cache.config());
    this.writer = new FillWriter(cache, leaseSizing);
    this.keysInDoubt = new KeysInDoubt(cache);
    this.receipts = new Receipts(cache, keysInDoubt);
    this.bulkhead =
        gate.partition(cache.config().maxConcurrentLoads(), cache.config().maxQueuedLoads());
    this.fallbacks =
        new Fallbacks<>(cache, reads, new WaitExceptions(cache, bulkhead.hasProcessLimit()));
  }

  /** Keeps one permit of each load limit for callers that hold a database connection. */
  public void reservePermits() {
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
    all().forEach(flight -> releases.add(flight.stop(false)));
    if (cache.limiter() != null) {
      releases.add(cache.limiter().leave(false));
    }
    return CompletableFuture.allOf(releases.toArray(CompletableFuture[]::new));
  }

  public Collection<Flight<K, V>> all() {
    return all.values();
  }

  /** Returns whether a read would most likely find nothing and join a flight. */
  public boolean isMissKnown(StoreKey key) {
    Flight<K, V> flight = joinable.get(key);
    return flight != null && flight.isMissKnown();
  }

  /**
   * Adds calls to their key's flight, or starts separate loads for those that must not wait. {@code
   * missing} means that a read has just missed.
   */
  public void joinOrStart(List<Call<K, V>> calls, boolean missing) {
    List<Call<K, V>> sharing = new ArrayList<>(calls.size());
    for (Call<K, V> call : calls) {
      boolean bypasses = waitPolicy.recordArrival(call);
      if (keysInDoubt.needsOwnLoad(call)) {
        loadAlone(call, FlightMode.IN_DOUBT);
      } else if (bypasses) {
        loadAlone(call, FlightMode.BYPASS);
      } else {
        sharing.add(call);
      }
    }
    Flight<K, V> running = sharing.isEmpty() ? null : beginOrFind(sharing, missing);
    if (running != null) {
      sharing.forEach(running::join);
    }
  }

  /** Returns the key's joinable flight, or starts one for the calls and returns null. */
  private @Nullable Flight<K, V> beginOrFind(List<Call<K, V>> calls, boolean missing) {
    StoreKey key = calls.get(0).storeKey;
    Map<StoreKey, Flight<K, V>> flights =
        calls.get(0).nextAttempt.isInProcess() ? localOnlyFlights : joinable;
    Flight<K, V> running = flights.get(key);
    if (running == null) {
      Flight<K, V> flight =
          new Flight<>(ids.incrementAndGet(), this, key, FlightMode.SHARED, null, missing);
      running = flights.putIfAbsent(key, flight);
      if (running == null) {
        begin(flight, calls, null);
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
  public boolean refresh(Call<K, V> call, StoredEntry entry, boolean early) {
    if (joinable.containsKey(call.storeKey)) {
      return false;
    }
    Flight<K, V> flight = newFlight(call.storeKey, FlightMode.SHARED, early ? entry : null);
    if (joinable.putIfAbsent(call.storeKey, flight) != null) {
      return false;
    }
    if (cache.config().refreshOnCaller()) {
      call.startRefreshing(entry);
      begin(flight, List.of(call), null);
    } else {
      begin(flight, List.of(), LoadAttempt.BackgroundLoad.of(call));
    }
    return true;
  }

  /** Starts an early refresh in an adopted cache, in a flight that other callers cannot join. */
  public void refreshAlone(ClaimCall<K, V> call, StoredEntry due) {
    call.startRefreshing(null);
    begin(newFlight(call.storeKey, FlightMode.REFRESH, due), List.of(call), null);
  }

  /** Runs a background batch, which counts as one refresh; false if too many are queued. */
  public boolean refreshBatch(Call.Step step) {
    if (cache.limiter() != null) {
      // Skip the refresh queue, where the batch could deadlock: it already holds a fleet-wide
      // permit, which the refreshes ahead of it may be waiting for.
      return cache.engine().execute(step::run);
    }
    return refreshGate.submit(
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
  public void loadPrivately(Call<K, V> call) {
    loadAlone(call, FlightMode.PRIVATE);
  }

  /** Lets a call stop waiting and run its own load, whose value can still be stored. */
  void loadWithoutWaiting(Call<K, V> call) {
    if (!call.tryLoadAlone()) {
      call.nextAttempt.forceIfRefresh();
      loadAlone(call, FlightMode.BYPASS);
    }
  }

  /** Starts one load for several calls. Nobody can join it, and nothing is stored. */
  void loadTogether(List<Call<K, V>> calls) {
    begin(newFlight(calls.get(0).storeKey, FlightMode.PRIVATE, null), calls, null);
  }

  /** Starts a flight for one caller. No other caller can join it. */
  void loadAlone(Call<K, V> call, FlightMode mode) {
    begin(newFlight(call.storeKey, mode, null), List.of(call), null);
  }

  private Flight<K, V> newFlight(StoreKey key, FlightMode mode, @Nullable StoredEntry early) {
    return new Flight<>(ids.incrementAndGet(), this, key, mode, early, false);
  }

  private void begin(
      Flight<K, V> flight,
      List<Call<K, V>> calls,
      LoadAttempt.@Nullable BackgroundLoad<K, V> background) {
    all.put(flight.id, flight);
    byKey.compute(
        flight.key(),
        (key, known) -> {
          Set<Flight<K, V>> flights = known == null ? new HashSet<>(2) : known;
          flights.add(flight);
          return flights;
        });
    LoadGate.Partition limit = null;
    if (background != null) {
      limit = background.isBatch() ? null : refreshes;
    } else if (!bulkhead.isLimited() && calls.stream().allMatch(this::waitsForThread)) {
      limit = loaderThreads;
    }
    flight.begin(calls, background, limit);
  }

  /** Returns whether a call's load needs an executor thread and can safely queue for one. */
  boolean waitsForThread(Call<K, V> call) {
    return !call.blocks()
        && !call.nested
        && !LoadRun.isAsynchronous(requireNonNull(call.loader))
        && !cache.loadsOnExecutor();
  }

  public void loadDirectly(Call<K, V> call, Loader<K, V> loader) {
    LoadRun<K, V> run =
        new LoadRun<>(
            call.key,
            call.storeKey,
            call.bypassesCache() && loader instanceof CoalescedLoads<K, V> batches
                ? batches.sameThreadLoader()
                : loader,
            null,
            cache,
            () -> null,
            ended -> {
              Throwable failure = ended.failure();
              if (failure == null) {
                call.answer(LoadedValue.toLookup(ended.value()));
              } else if (ended.failedByInterrupt() && call.blocks()) {
                call.fail(
                    new PaddockInterruptedException(
                        "interrupted while loading " + call.storeKey, failure));
              } else {
                fallbacks.answer(call, Fallbacks.Reason.OWN_LOAD_FAILED, Duration.ZERO, failure);
              }
            });
    run.callerPermits = call.permits;
    call.execute(
        new Call.Step() {
          @Override
          public void run() {
            run.run(call.stepContext());
          }

          @Override
          public boolean reportsFailure() {
            return true;
          }
        });
  }

  public boolean serveOutageValue(Call<K, V> call) {
    LoadedValue<V> kept =
        call.refresh || !call.options.isStaleAllowed()
            ? null
            : cache.local().outageValue(call.storeKey);
    if (kept == null) {
      return false;
    }
    cache.events().outageServed(call.storeKey);
    share(call, kept);
    return true;
  }

  /** Answers with another caller's value, or with a copy of it. */
  void share(Call<K, V> call, LoadedValue<V> loaded) {
    share(call, loaded, () -> loadAlone(call, FlightMode.PRIVATE));
  }

  void share(Call<K, V> call, LoadedValue<V> loaded, Runnable ifNotCopied) {
    if (!cache.config().copyValues() || loaded.value() == null) {
      call.reportAvoidedLoad(cache.events());
      call.answer(LoadedValue.toLookup(loaded.value()));
      return;
    }
    EntryCoder.Payload payload = loaded.payload();
    call.execute(
        () -> {
          V copy = payload == null ? null : cache.coder().copy(payload);
          if (copy == null && cache.coder().requiresCopies) {
            ifNotCopied.run();
          } else {
            call.reportAvoidedLoad(cache.events());
            call.answerInline(LoadedValue.toLookup(copy != null ? copy : loaded.value()));
          }
        });
  }

  /** Discards the local copies of a key and keeps new callers from joining its current load. */
  public void detach(StoreKey key) {
    detach(key, null);
  }

  void detach(StoreKey key, @Nullable Flight<K, V> except) {
    cache.local().changed(key);
    byKey.computeIfPresent(
        key,
        (same, flights) -> {
          flights.stream().filter(each -> each != except).forEach(Flight::markKeyChanged);
          return flights;
        });
    Flight<K, V> flight = joinable.get(key);
    if (flight != null && flight != except && joinable.remove(key, flight)) {
      flight.endIfBackingOff();
    }
  }

  /**
   * Returns a live view of the keys of {@link #localOnlyFlights}. Removing a key keeps new callers
   * from joining its flight.
   */
  public Set<StoreKey> inProcessKeys() {
    return localOnlyFlights.keySet();
  }

  boolean isJoinable(StoreKey key, Flight<K, V> flight) {
    return joinable.get(key) == flight || localOnlyFlights.get(key) == flight;
  }

  public void detachAll(Predicate<StoreKey> test) {
    all.values().stream().map(Flight::key).filter(test).forEach(this::detach);
  }

  void stopJoins(StoreKey key, Flight<K, V> flight) {
    joinable.remove(key, flight);
    localOnlyFlights.remove(key, flight);
  }

  void unregister(Flight<K, V> flight) {
    all.remove(flight.id);
    byKey.computeIfPresent(
        flight.key(),
        (key, flights) -> flights.remove(flight) && flights.isEmpty() ? null : flights);
  }
}
