/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.adopt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.CallOptions;
import dev.paddock.Otherwise;
import dev.paddock.internal.claim.Bypass;
import dev.paddock.internal.claim.Circuit;
import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Coordinator;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.internal.claim.Observation;
import dev.paddock.internal.claim.RawValues;
import dev.paddock.internal.claim.Refreshes;
import dev.paddock.internal.claim.UnprotectedLoads;
import dev.paddock.internal.claim.WaitCounter;
import dev.paddock.internal.claim.Writes;
import dev.paddock.internal.entry.EntryFactory;
import dev.paddock.internal.limit.LoadLimiter;
import dev.paddock.internal.load.CacheParts;
import dev.paddock.internal.load.ClaimCall;
import dev.paddock.internal.load.FlightTable;
import dev.paddock.internal.load.GrantObserver;
import dev.paddock.internal.load.GrantedLoad;
import dev.paddock.internal.load.LoadStack;
import dev.paddock.internal.load.UnreadableKeys;
import dev.paddock.internal.store.ClientCircuit;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoredEntry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

public final class CacheCoordinator<K, V> implements Coordinator {
  private static final byte[] PERMIT_ONLY_KEY = PLACEHOLDER_KEY.getBytes(UTF_8);

  private final CacheParts<K, V> cache;
  private final FlightTable<K, V> flights;
  private final CallOptions<K, V> options;
  private final BooleanSupplier enabled;
  private final @Nullable AdoptedRefreshes refreshes;
  private final AtomicReference<@Nullable OrderedWrites> writes = new AtomicReference<>();
  private final Set<ClaimCall<K, V>> pendingClaims = ConcurrentHashMap.newKeySet();
  private final Observation observation;
  private final UnreadableKeys unreadableKeys;
  private final UnprotectedLoads unprotectedLoads = new UnprotectedLoads();
  private volatile @Nullable Bypass bypass;
  private volatile boolean readsAreFailing;

  public CacheCoordinator(
      CacheParts<K, V> cache,
      FlightTable<K, V> flights,
      CallOptions<K, V> options,
      BooleanSupplier enabled) {
    this.cache = cache;
    this.flights = flights;
    this.options = options.expectMiss();
    this.enabled = enabled;
    this.unreadableKeys = new UnreadableKeys(cache);
    this.observation = new Observation(() -> cache.engine().env().nanoTime());
    this.refreshes =
        cache.earlyRefresh().isOn() && cache.config().keyFormat() instanceof RawValues
            ? new AdoptedRefreshes(cache.engine(), cache.config(), this::requestRefreshLease)
            : null;
  }

  @Override
  public Claim claim(
      byte[] key, boolean blocking, byte @Nullable [] unreadable, Claimant claimant) {
    if (unreadable == null) {
      return startClaim(key, blocking, null, claimant, resetAndObserveLoad(key));
    }
    StoreKey storeKey = storeKey(key);
    boolean holdsValue = !KeyRange.key(key).hasSignalPrefix();
    if (holdsValue) {
      cache.events().valueUnreadable(storeKey, "the application's cache could not read it");
    }
    boolean bypassed = unreadableKeys.isBypassed(storeKey);
    long startNanos = cache.engine().env().nanoTime();
    Claim claim =
        startClaim(
            key,
            blocking,
            holdsValue ? unreadable : null,
            bypassed ? claimant.withoutWaiting() : claimant,
            unreadableKeys.observeReplacement(storeKey, bypassed, resetAndObserveLoad(key)));
    var unused =
        claim
            .answer()
            .thenAccept(
                answer -> {
                  if (answer instanceof Claim.Value) {
                    unreadableKeys.onReplaced(
                        storeKey, cache.engine().env().nanoTime() - startNanos);
                  }
                });
    return claim;
  }

  @Override
  public Claim claimInPlaceOf(byte[] key, boolean blocking, byte[] outdated, Claimant claimant) {
    return startClaim(key, blocking, outdated, claimant, resetAndObserveLoad(key));
  }

  private GrantObserver resetAndObserveLoad(byte[] key) {
    return refreshes == null ? GrantObserver.NONE : refreshes.resetAndObserveLoad(key);
  }

  private Claim startClaim(
      byte[] key,
      boolean blocking,
      byte @Nullable [] replaced,
      Claimant claimant,
      GrantObserver observer) {
    ClaimCall<K, V> call = newCall(key, options, blocking, claimant, observer);
    if (replaced != null) {
      call.nextAttempt.markForReplacement(RawValues.asStoredEntry(replaced));
    }
    if (tryAdmitClaim(call)) {
      flights.joinOrStart(List.of(call), false);
    }
    return call;
  }

  @Override
  public Claim claimInProcess(byte[] key, boolean blocking, boolean outage, Claimant claimant) {
    ClaimCall<K, V> call = newCall(key, options, blocking, claimant, GrantObserver.NONE);
    call.nextAttempt.stayInProcess(() -> outage && !readsAreFailing && writes().isIdle());
    if (outage) {
      readsAreFailing = true;
    }
    if (tryAdmitClaim(call)) {
      flights.joinOrStart(List.of(call), false);
    }
    return call;
  }

  @Override
  public boolean needsOwnLoad(byte[] key, Claimant claimant) {
    return flights.keysInDoubt.needsOwnLoad(storeKey(key), claimant);
  }

  @Override
  public @Nullable Refreshes refreshes() {
    return refreshes;
  }

  private Claim requestRefreshLease(
      byte[] key, StoredEntry due, boolean blocking, Claimant claimant, GrantObserver observer) {
    ClaimCall<K, V> call = newCall(key, options, blocking, claimant, observer);
    if (tryAdmitClaim(call)) {
      flights.startUnsharedRefresh(call, due);
    }
    return call;
  }

  @Override
  public @Nullable Duration withJitter(byte[] key, @Nullable Duration timeToLive) {
    double jitter = cache.config().jitter();
    if (jitter == 0 || timeToLive == null || timeToLive.isZero() || timeToLive.isNegative()) {
      return timeToLive;
    }
    double uniform = (double) (RefreshTable.hash(key) >>> 11) * 0x1.0p-53;
    long millis = RawValues.ttlMillis(RawValues.payload(new byte[0], timeToLive));
    return Duration.ofMillis(EntryFactory.jittered(millis, jitter, uniform));
  }

  @Override
  public Claim acquirePermit(boolean blocking, Claimant claimant) {
    ClaimCall<K, V> call =
        newCall(
            PERMIT_ONLY_KEY,
            options.otherwise(Otherwise.fail()),
            blocking,
            claimant,
            GrantObserver.NONE);
    if (!enabled.getAsBoolean()) {
      call.answer().complete(new Claim.Unstored(null));
    } else if (tryAdmitClaim(call)) {
      flights.loadPrivately(call);
    }
    return call;
  }

  @Override
  public boolean needsPermit() {
    LoadLimiter limiter = cache.limiter();
    return limiter != null && !LoadStack.holdsPermit(limiter);
  }

  @Override
  public @Nullable Bypass bypass() {
    return bypass;
  }

  @Override
  public void setBypass(@Nullable Bypass next) {
    if (next == null || next.observation() == null) {
      observation.suspendSampling();
    }
    bypass = next;
  }

  @Override
  public void releaseWaiters() {
    if (bypass != null) {
      pendingClaims.forEach(ClaimCall::stopWaiting);
    }
  }

  @Override
  public Observation observation() {
    return observation;
  }

  @Override
  public UnprotectedLoads unprotectedLoads() {
    return unprotectedLoads;
  }

  @Override
  public WaitCounter waitCounter() {
    return flights.waitCounter;
  }

  @Override
  public void reservePermits() {
    flights.reserveConnectionHolderPermits();
  }

  @Override
  public void configureOverload(
      List<Class<? extends Throwable>> exceptions, Supplier<String> setting) {
    flights.waitPolicy.configureOverload(exceptions, setting);
  }

  @Override
  public void setUnseenDeleteAdvice(Supplier<String> setting) {
    flights.keysInDoubt.setConfirmAlwaysSetting(setting);
  }

  @Override
  public @Nullable String unseenDeleteMessage() {
    return flights.keysInDoubt.unseenDeleteMessage();
  }

  @Override
  public CompletableFuture<?> releaseLeases() {
    return flights.releaseLeases();
  }

  @SuppressWarnings("unchecked") // The byte[] key is cast to K, but never reaches user code.
  private ClaimCall<K, V> newCall(
      byte[] key,
      CallOptions<K, V> callOptions,
      boolean blocking,
      Claimant claimant,
      GrantObserver observer) {
    return ClaimCall.of(
        (K) key,
        storeKey(key),
        callOptions,
        cache.engine().env().nanoTime(),
        blocking,
        claimant,
        observer);
  }

  private boolean tryAdmitClaim(ClaimCall<K, V> call) {
    // Add the call before checking the bypass field, or a concurrent releaseWaiters() may miss it.
    pendingClaims.add(call);
    var unused =
        call.answer()
            .whenComplete(
                (answer, failure) -> {
                  pendingClaims.remove(call);
                  if (failure instanceof CancellationException) {
                    call.stopWaiting();
                  }
                });
    if (bypass != null) {
      call.answer().complete(new Claim.Unstored(null));
      return false;
    }
    return call.blocksCallerThread()
        || cache.engine().tryAdmitAsyncCall(cache.config().name(), call.answer(), 1);
  }

  private StoreKey storeKey(byte[] key) {
    return StoreKey.of(cache.space().prefix(), key);
  }

  @Override
  public void onRead(byte[] key, boolean hit) {
    if (readsAreFailing) {
      readsAreFailing = false;
    }
    if (hit && !flights.waitPolicy.recentUnstored.isEmpty()) {
      flights.waitPolicy.recentUnstored.forget(storeKey(key));
    }
    if (!cache.engine().events().hasListeners() && cache.engine().problems().isEmpty()) {
      return;
    }
    if (hit) {
      cache.events().hit(storeKey(key), false);
    } else {
      cache.events().miss(storeKey(key));
    }
  }

  @Override
  public void suspectOutage() {
    flights.suspectOutage();
  }

  @Override
  public void onLoadAvoided(Claim claim) {
    if (claim.answer().join() instanceof GrantedLoad<?, ?> unused) {
      unused.markLoadAvoided();
    }
    ClaimCall<?, ?> call = (ClaimCall<?, ?>) claim;
    cache.events().loadAvoided(call.storeKey, call.waited);
  }

  @Override
  public Circuit circuit(byte[] key, int shard) {
    return new ClientCircuit(cache.engine(), cache.config().name(), () -> storeKey(key), shard);
  }

  @Override
  public Writes writes() {
    OrderedWrites known = writes.get();
    if (known == null) {
      writes.compareAndSet(null, new OrderedWrites(cache, flights, executor()));
    }
    return requireNonNull(writes.get());
  }

  @Override
  public Executor executor() {
    return task -> {
      if (!cache.engine().execute(task)) {
        task.run();
      }
    };
  }

  public int queuedReplayCount() {
    OrderedWrites known = writes.get();
    return known == null ? 0 : known.queuedReplayCount();
  }

  /** Replays the failed writes. The future completes when replays and running writes have ended. */
  public CompletableFuture<?> drainWrites() {
    OrderedWrites known = writes.get();
    return known == null ? completedFuture(true) : known.drain();
  }

  public void close() {
    OrderedWrites known = writes.get();
    if (known != null) {
      known.close();
    }
  }
}
