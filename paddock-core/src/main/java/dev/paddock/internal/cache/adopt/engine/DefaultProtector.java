/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.CacheConfiguration;
import dev.paddock.CacheEvent;
import dev.paddock.CallOptions;
import dev.paddock.Otherwise;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.ClaimBatch;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.EarlyRefresher;
import dev.paddock.internal.cache.adopt.KeyIndex;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.ObserveModeStats;
import dev.paddock.internal.cache.adopt.OwnEvictions;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.ReadCircuitBreaker;
import dev.paddock.internal.cache.adopt.StaleValue;
import dev.paddock.internal.cache.adopt.UnprotectedLoadCounter;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.internal.cache.adopt.WaitCounter;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.entry.EntryFactory;
import dev.paddock.internal.cache.limit.LoadLimiter;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.FlightTable;
import dev.paddock.internal.cache.load.GrantedLoad;
import dev.paddock.internal.cache.load.bulk.GrantBatcher;
import dev.paddock.internal.cache.load.call.ClaimCall;
import dev.paddock.internal.cache.load.call.GrantObserver;
import dev.paddock.internal.cache.load.call.LoadStack;
import dev.paddock.internal.cache.load.waiting.UnreadableKeys;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.AppReadBreaker;
import dev.paddock.internal.cache.store.StoreGateway;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

public final class DefaultProtector<K, V> implements Protector {
  private static final byte[] PLACEHOLDER_KEY_BYTES = PLACEHOLDER_KEY.getBytes(UTF_8);

  private final CacheContext<K, V> cache;
  private final FlightTable<K, V> flights;
  private final CallOptions<K, V> options;
  private final BooleanSupplier enabled;
  private final @Nullable AdoptedRefresher refresher;
  private final AtomicReference<@Nullable DefaultWriteSequencer> writeSequencer =
      new AtomicReference<>();
  private final Set<ClaimCall<K, V>> pendingClaims = ConcurrentHashMap.newKeySet();
  private final ObserveModeStats observeModeStats;
  private final UnreadableKeys unreadableKeys;
  private final KeyPrefixes keyPrefixes;
  private final UnprotectedLoadCounter unprotectedLoads = new UnprotectedLoadCounter();
  private volatile @Nullable UnprotectedMode unprotectedMode;
  private volatile boolean readsAreFailing;

  public DefaultProtector(
      CacheContext<K, V> cache,
      FlightTable<K, V> flights,
      CallOptions<K, V> options,
      BooleanSupplier enabled) {
    this.cache = cache;
    this.flights = flights;
    this.options = options.expectMiss();
    this.enabled = enabled;
    this.unreadableKeys = new UnreadableKeys(cache);
    this.keyPrefixes = new KeyPrefixes(cache.config().name());
    this.observeModeStats = new ObserveModeStats(() -> cache.engine().env().nanoTime());
    this.refresher =
        cache.earlyRefresh().isOn() && cache.config().keyFormat() instanceof RawValues
            ? new AdoptedRefresher(cache.engine(), cache.config(), this::requestRefreshLease)
            : null;
  }

  @Override
  public CacheConfiguration<K, V> configuration() {
    return cache.config();
  }

  @Override
  public Claim claim(
      byte[] key, boolean blocking, byte @Nullable [] unreadable, Claimant claimant) {
    if (unreadable == null) {
      return startClaim(key, blocking, null, claimant, trackReload(key));
    }
    StoreKey storeKey = storeKey(key);
    boolean holdsValue = !KeyRange.key(key).hasSignalPrefix();
    if (holdsValue) {
      cache.events().onValueUnreadable(storeKey, "the application's cache could not read it");
    }
    boolean bypassed = unreadableKeys.skipsWaiting(storeKey);
    long startNanos = cache.engine().env().nanoTime();
    Claim claim =
        startClaim(
            key,
            blocking,
            holdsValue ? unreadable : null,
            bypassed ? claimant.withoutWaiting() : claimant,
            unreadableKeys.observeReplacement(storeKey, bypassed, trackReload(key)));
    var _ =
        claim
            .answer()
            .thenAccept(answer -> {
              if (answer instanceof Claim.Value) {
                unreadableKeys.onReplaced(storeKey, cache.engine().env().nanoTime() - startNanos);
              }
            });
    return claim;
  }

  @Override
  public Claim claimInPlaceOf(byte[] key, boolean blocking, byte[] outdated, Claimant claimant) {
    return startClaim(key, blocking, outdated, claimant, trackReload(key));
  }

  @Override
  public StaleValue newStaleValue(byte @Nullable [] bytes, long millisLeft, Duration keptFor) {
    long now = cache.engine().env().nanoTime();
    return new StaleValue(bytes, keptFor, now + Duration.ofMillis(millisLeft).toNanos());
  }

  @Override
  public Claim claimStale(
      byte[] key, boolean blocking, Duration keptFor, boolean takesStale, Claimant claimant) {
    keyPrefixes.learn(KeyRange.key(key));
    ClaimCall<K, V> call = newCall(key, options, blocking, claimant, GrantObserver.NONE);
    call.attemptFlags.markStale(
        RawValues.placeholderWithTtlRange(0, keptFor.toMillis()), takesStale);
    if (tryAdmitClaim(call)) {
      flights.joinOrStart(List.of(call), false);
    }
    return call;
  }

  @Override
  public boolean tryServeStale(byte[] key, StaleValue value, boolean afterFailure) {
    long nanosLeft = value.expiryNanos() - cache.engine().env().nanoTime();
    if (nanosLeft < 0) {
      return false;
    }
    if (afterFailure) {
      cache.events().onDegraded(storeKey(key), CacheEvent.Degraded.How.STALE);
    }
    cache.events().onStaleServed(storeKey(key), value.keptFor().minusNanos(nanosLeft), true);
    return true;
  }

  private GrantObserver trackReload(byte[] key) {
    return refresher == null ? GrantObserver.NONE : refresher.trackReload(key);
  }

  private Claim startClaim(
      byte[] key,
      boolean blocking,
      byte @Nullable [] bytesToReplace,
      Claimant claimant,
      GrantObserver observer) {
    keyPrefixes.learn(KeyRange.key(key));
    ClaimCall<K, V> call = newCall(key, options, blocking, claimant, observer);
    if (bytesToReplace != null) {
      call.attemptFlags.markForReplacement(RawValues.asStoredEntry(bytesToReplace));
    }
    if (tryAdmitClaim(call)) {
      flights.joinOrStart(List.of(call), false);
    }
    return call;
  }

  @Override
  public Claim claimInProcess(byte[] key, boolean blocking, boolean outage, Claimant claimant) {
    ClaimCall<K, V> call = newCall(key, options, blocking, claimant, GrantObserver.NONE);
    call.attemptFlags.makeLocalOnly(() -> outage && !readsAreFailing && writeSequencer().isIdle());
    if (outage) {
      readsAreFailing = true;
    }
    if (tryAdmitClaim(call)) {
      flights.joinOrStart(List.of(call), false);
    }
    return call;
  }

  @Override
  public ClaimBatch newClaimBatch(Consumer<Runnable> onGranted) {
    return new GrantBatcher<>(cache, onGranted);
  }

  @Override
  public Set<KeyRange> clearMarksOf(KeyRange range) {
    return keyPrefixes.clearMarksOf(range);
  }

  @Override
  public <T> void listIn(KeyIndex<T> index, T listed) {
    keyPrefixes.listIn(index, listed);
  }

  @Override
  public boolean isLoading(KeyRange range) {
    Set<StoreKey> loading = flights.keys();
    if (loading.isEmpty()) {
      return false;
    }
    if (!range.isPattern()) {
      return loading.contains(storeKey(range.bytes()))
          || loading.contains(storeKey(range.toggleSignalPrefix().bytes()));
    }
    int start = cache.space().prefix().length;
    return loading.stream()
        .map(StoreKey::bytes)
        .map(bytes -> KeyRange.key(Arrays.copyOfRange(bytes, start, bytes.length)))
        .map(key -> key.withSignalPrefixLike(range))
        .anyMatch(range.matcher());
  }

  @Override
  public CompletableFuture<byte @Nullable []> readValue(byte[] key) {
    return read(key)
        .<byte @Nullable []>thenApply(reply ->
            reply instanceof ReadReply.Found found
                ? RawValues.unwrap(found.entry().payload())
                : null);
  }

  @Override
  public CompletableFuture<Boolean> isAbsent(byte[] key) {
    return read(key).handle((reply, _) -> reply instanceof ReadReply.Missing);
  }

  private CompletableFuture<ReadReply> read(byte[] key) {
    CompletableFuture<ReadReply> read = new CompletableFuture<>();
    StoreGateway gateway = cache.engine().gateway();
    StoreKey storeKey = storeKey(key);
    gateway.callIfAvailable(
        cache.config().name(),
        "GET",
        storeKey,
        () -> gateway.store().read(storeKey),
        (reply, error) -> {
          if (reply == null) {
            read.completeExceptionally(new IllegalStateException("the store did not answer"));
          } else {
            read.complete(reply);
          }
        },
        null);
    return read;
  }

  @Override
  public @Nullable EarlyRefresher earlyRefresher() {
    return refresher;
  }

  private Claim requestRefreshLease(
      byte[] key, StoredEntry entry, boolean blocking, Claimant claimant, GrantObserver observer) {
    ClaimCall<K, V> call = newCall(key, options, blocking, claimant, observer);
    if (tryAdmitClaim(call)) {
      flights.startUnsharedRefresh(call, entry);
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
    return Duration.ofMillis(EntryFactory.applyJitter(millis, jitter, uniform));
  }

  @Override
  public Claim acquirePermit(boolean blocking, Claimant claimant) {
    ClaimCall<K, V> call =
        newCall(
            PLACEHOLDER_KEY_BYTES,
            options.otherwise(Otherwise.fail()),
            blocking,
            claimant,
            GrantObserver.NONE);
    if (!enabled.getAsBoolean()) {
      call.answer().complete(new Claim.NotGranted(null));
    } else if (tryAdmitClaim(call)) {
      flights.loadUncached(call);
    }
    return call;
  }

  @Override
  public boolean needsPermit() {
    LoadLimiter limiter = cache.limiter();
    return limiter != null && !LoadStack.holdsPermit(limiter);
  }

  @Override
  public @Nullable UnprotectedMode unprotectedMode() {
    return unprotectedMode;
  }

  @Override
  public void setUnprotectedMode(@Nullable UnprotectedMode next) {
    if (next == null || next.stats() == null) {
      observeModeStats.suspendSampling();
    }
    unprotectedMode = next;
    DefaultWriteSequencer writes = writeSequencer.get();
    if (next != null && writes != null) {
      writes.dropRepeats();
    }
  }

  @Override
  public void releaseWaiters() {
    if (unprotectedMode != null) {
      pendingClaims.forEach(ClaimCall::stopWaiting);
    }
  }

  @Override
  public ObserveModeStats observeModeStats() {
    return observeModeStats;
  }

  @Override
  public UnprotectedLoadCounter unprotectedLoads() {
    return unprotectedLoads;
  }

  @Override
  public WaitCounter waitCounter() {
    return flights.waitCounter;
  }

  @Override
  public void reserveDbConnectionPermits() {
    flights.reserveConnectionHolderPermits();
  }

  @Override
  public void configureOverload(
      List<Class<? extends Throwable>> exceptions, Supplier<String> setting) {
    flights.waitPolicy.configureOverload(exceptions, setting);
  }

  @Override
  public void loadAfterMaxWait() {
    flights.waitPolicy.loadAfterMaxWait();
  }

  @Override
  public void setUnseenDeleteAdvice(Supplier<String> setting) {
    flights.unseenDeletes.setConfirmAlwaysAdvice(setting);
  }

  @Override
  public @Nullable String unseenDeleteMessage() {
    return flights.unseenDeletes.message();
  }

  @Override
  public OwnEvictions ownEvictions() {
    return flights.ownEvictions;
  }

  @Override
  public CompletableFuture<?> releaseLeases() {
    return flights.releaseLeases();
  }

  @Override
  public void setConnectionsStopped(boolean stopped) {
    cache.engine().gateway().setConnectionsStopped(stopped);
  }

  @SuppressWarnings("unchecked") // The byte[] key is cast to K, but never reaches user code.
  private ClaimCall<K, V> newCall(
      byte[] key,
      CallOptions<K, V> callOptions,
      boolean blocking,
      Claimant claimant,
      GrantObserver observer) {
    // A batch tells its loads apart by their key arrays, which claims may otherwise share.
    ClaimCall<K, V> call =
        new ClaimCall<>(
            (K) (claimant.batch() == null ? key : key.clone()),
            storeKey(key),
            callOptions,
            cache.engine().env().nanoTime(),
            blocking,
            claimant,
            observer);
    GrantBatcher<K, V> batcher = GrantBatcher.of(claimant);
    if (batcher != null) {
      batcher.expect(call);
    }
    return call;
  }

  private boolean tryAdmitClaim(ClaimCall<K, V> call) {
    // Add the call before reading unprotectedMode, or a concurrent releaseWaiters() may miss the
    // call.
    pendingClaims.add(call);
    var _ =
        call.answer()
            .whenComplete((answer, failure) -> {
              pendingClaims.remove(call);
              if (failure instanceof CancellationException) {
                call.stopWaiting();
              }
            });
    if (unprotectedMode != null) {
      call.answer().complete(new Claim.NotGranted(null));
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
      flights.waitPolicy.recentUnstored.onValueAvailable(storeKey(key));
    }
    if (!cache.engine().events().hasListeners() && cache.engine().problems().isEmpty()) {
      return;
    }
    if (hit) {
      cache.events().onHit(storeKey(key), false);
    } else {
      cache.events().onMiss(storeKey(key));
    }
  }

  @Override
  public void onNearHit(byte[] key) {
    if (cache.engine().events().hasListeners()) {
      cache.events().onNearHit(storeKey(key));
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
    cache.events().onLoadAvoided(call.storeKey, call.hasWaited());
  }

  @Override
  public ReadCircuitBreaker circuitBreakerFor(byte[] key, int shard) {
    return new AppReadBreaker(cache.engine(), cache.config().name(), () -> storeKey(key), shard);
  }

  @Override
  public WriteSequencer writeSequencer() {
    DefaultWriteSequencer known = writeSequencer.get();
    if (known == null) {
      writeSequencer.compareAndSet(null, new DefaultWriteSequencer(cache, flights, executor()));
    }
    return requireNonNull(writeSequencer.get());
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
    DefaultWriteSequencer known = writeSequencer.get();
    return known == null ? 0 : known.queuedReplayCount();
  }

  /** Replays the failed writes. The future completes when replays and running writes have ended. */
  public CompletableFuture<?> drainWrites() {
    DefaultWriteSequencer known = writeSequencer.get();
    return known == null ? completedFuture(true) : known.drain();
  }

  public void close() {
    DefaultWriteSequencer known = writeSequencer.get();
    if (known != null) {
      known.close();
    }
  }
}
