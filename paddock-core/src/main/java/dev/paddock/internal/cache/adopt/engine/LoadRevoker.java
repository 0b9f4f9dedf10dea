/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import static java.util.stream.Collectors.groupingBy;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.WriteSequencer.Change;
import dev.paddock.internal.cache.adopt.WriteSequencer.Pending;
import dev.paddock.internal.cache.adopt.engine.PendingClear.State;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.load.FlightTable;
import dev.paddock.internal.cache.load.GrantedLoad;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps loads that overlap a write from storing their values or serving later callers. It revokes
 * their leases in the store, and <em>detaches</em> the loads, so that no more local callers join.
 * If a loader makes the write, its own load is exempt. Leases are revoked both on the value's key
 * and on its {@linkplain KeyRange#SIGNAL_PREFIX signal key}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Callbacks handle the failures.
final class LoadRevoker {
  static final int BATCH_SIZE = 250;

  /** Revokes at least the leases that {@link Deleter#revokeAll} would. */
  interface PatternCommand {
    CompletionStage<?> send(byte[] pattern, Predicate<byte[]> isKept);
  }

  private final CacheContext<?, ?> cache;
  private final FlightTable<?, ?> flights;
  private final UnconfirmedWrites unconfirmedWrites;
  private volatile boolean marksEvictions;

  private final Map<KeyRange, WriteAttempt> runningRevocationsByKey = new ConcurrentHashMap<>();

  LoadRevoker(
      CacheContext<?, ?> cache, FlightTable<?, ?> flights, UnconfirmedWrites unconfirmedWrites) {
    this.cache = cache;
    this.flights = flights;
    this.unconfirmedWrites = unconfirmedWrites;
    this.marksEvictions = RawValues.marksEvictions(cache.config());
  }

  /** For a cache that repeats its evictions, which already causes a later load. */
  void stopMarkingEvictions() {
    marksEvictions = false;
  }

  boolean isIdle() {
    return runningRevocationsByKey.isEmpty();
  }

  /**
   * Returns the revocation that a reader of the key must wait for, or null. Revoking by pattern
   * needs a slow scan. If a running scan covers the key, this method revokes the key's leases
   * separately, so that the reader need not wait for the scan.
   */
  @Nullable WriteAttempt findOrStartRevocation(KeyRange key) {
    Runnable sendRevocation =
        unconfirmedWrites.<@Nullable Runnable>withLock(() -> {
          Deleter deleter = unconfirmedWrites.exemptFromLeaseScans(key);
          return deleter == null
              ? null
              : registerRevocation(List.of(key), deleter, List.of(), new CompletableFuture<>());
        });
    if (sendRevocation != null) {
      sendRevocation.run();
    }
    return runningRevocationsByKey.get(key.withSignalPrefixLike(KeyRange.ALL));
  }

  /**
   * Keeps later callers from joining loads that run without the store. Only a write's first attempt
   * calls this method. Retries go on for the whole outage, so if each retry detached the loads too,
   * callers could not share them.
   */
  void detachInProcessLoads(KeyRange changed) {
    if (flights.localOnlyFlightKeys().isEmpty()) {
      return;
    }
    if (changed.isPattern()) {
      Predicate<KeyRange> matcher = changed.matcher();
      flights
          .localOnlyFlightKeys()
          .removeIf(key -> matcher.test(toKeyRange(key).withSignalPrefixLike(changed)));
    } else {
      valueAndSignalKeys(changed)
          .forEach(key -> flights.localOnlyFlightKeys().remove(unconfirmedWrites.toStoreKey(key)));
    }
  }

  /** Revokes leases. Batches run concurrently, so that loads have less time to store old values. */
  Pending revokeRanges(Collection<KeyRange> ranges, Deleter deleter, List<Grant> ownGrants) {
    ranges.forEach(this::detachInProcessLoads);
    List<CompletableFuture<?>> commands = new ArrayList<>();
    List<KeyRange> keys = ranges.stream().filter(range -> !range.isPattern()).toList();
    Function<KeyRange, List<Grant>> ownByKey = indexByKey(ownGrants);
    for (int from = 0; from < keys.size(); from += BATCH_SIZE) {
      CompletableFuture<Boolean> done = new CompletableFuture<>();
      commands.add(done);
      List<KeyRange> batch = keys.subList(from, Math.min(keys.size(), from + BATCH_SIZE));
      List<Grant> ownOfBatch = batch.stream().flatMap(key -> ownByKey.apply(key).stream()).toList();
      registerRevocation(batch, deleter, ownOfBatch, done).run();
    }
    for (KeyRange pattern : ranges.stream().filter(KeyRange::isPattern).toList()) {
      PendingClear clear = unconfirmedWrites.add(pattern, deleter, State.REVOKING_LEASES_ONLY);
      commands.add(clear.attemptSucceeded);
      revoke(new Change(pattern, null, deleter, ownGrants), clear)
          .whenComplete((ignored, failure) -> {
            unconfirmedWrites.forget(clear);
            clear.attemptSucceeded.complete(true);
          });
    }
    return new WriteAttempt.PendingCommands(cache.engine(), commands);
  }

  /** Returns a lookup of the grants for a key and for its signal key. */
  static Function<KeyRange, List<Grant>> indexByKey(List<Grant> grants) {
    if (grants.isEmpty()) {
      return key -> grants;
    }
    Map<KeyRange, List<Grant>> byKey =
        grants.stream()
            .collect(
                groupingBy(
                    grant -> ((GrantedLoad<?, ?>) grant).key().withSignalPrefixLike(KeyRange.ALL)));
    return key -> byKey.getOrDefault(key.withSignalPrefixLike(KeyRange.ALL), List.of());
  }

  /** Registers a revocation for readers of these keys to await. Returns the task that sends it. */
  private Runnable registerRevocation(
      List<KeyRange> keys, Deleter deleter, List<Grant> own, CompletableFuture<Boolean> done) {
    WriteAttempt attempt = new WriteAttempt(cache.engine(), done);
    keys.forEach(
        key -> runningRevocationsByKey.put(key.withSignalPrefixLike(KeyRange.ALL), attempt));
    return () ->
        revoke(keys, null, deleter, own)
            .whenComplete((ignored, failure) -> {
              keys.forEach(key ->
                  runningRevocationsByKey.remove(key.withSignalPrefixLike(KeyRange.ALL), attempt));
              done.complete(true);
            });
  }

  CompletableFuture<?> revoke(Change change) {
    if (!change.revokesLeases()) {
      detachLoads(change.range());
      return CompletableFuture.completedFuture(true);
    }
    return revoke(List.of(change.range()), change.value(), change.deleter(), change.ownGrants());
  }

  private CompletableFuture<?> revoke(
      List<KeyRange> keys, byte @Nullable [] value, Deleter deleter, List<Grant> grants) {
    List<Runnable> detach = new ArrayList<>();
    List<KeyRange> batch = new ArrayList<>();
    List<Supplier<CompletionStage<?>>> commands = new ArrayList<>();
    for (KeyRange key : keys.stream().flatMap(LoadRevoker::valueAndSignalKeys).toList()) {
      GrantedLoad<?, ?> own = callerLoadsOfKey(grants, key).findAny().orElse(null);
      detach.add(
          own == null
              ? () -> flights.detachLoads(unconfirmedWrites.toStoreKey(key))
              : own::detachOtherLoads);
      String owner = own == null ? null : own.leaseOwner();
      if (own != null && owner != null) {
        String replaces = value == null ? null : RawValues.digest(value);
        commands.add(() -> deleter.revokeOthers(key, owner, own.leaseEpoch(), replaces));
      } else {
        batch.add(key);
      }
    }
    commands.add(() ->
        marksEvictions && value == null ? deleter.revokeAndMark(batch) : deleter.revoke(batch));
    return detachLoadsAround(
        () -> detach.forEach(Runnable::run),
        () ->
            CompletableFuture.allOf(
                commands.stream()
                    .map(WriteAttempt::startCommand)
                    .toArray(CompletableFuture[]::new)));
  }

  boolean canEvictInOneCommand(Change change) {
    return change.deleter().knowsValueKeys() && callerLoadsOfKey(change).isEmpty();
  }

  /** Evicts keys that each pass {@link #canEvictInOneCommand}. */
  CompletableFuture<?> evict(List<KeyRange> keys, Deleter deleter) {
    List<StoreKey> loaded = new ArrayList<>(2 * keys.size());
    for (KeyRange key : keys) {
      loaded.add(unconfirmedWrites.toStoreKey(key));
      loaded.add(unconfirmedWrites.toStoreKey(key.toggleSignalPrefix()));
    }
    return detachLoadsAround(
        () -> loaded.forEach(flights::detachLoads), () -> deleter.evict(keys, marksEvictions));
  }

  /** Marks a cache as just cleared. The clear does not wait for that. */
  void markClear(KeyRange pattern, Deleter deleter) {
    if (marksEvictions) {
      WriteAttempt.startCommand(() -> deleter.markClear(pattern.clearMark(cache.config().name())));
    }
  }

  void detachLoads(KeyRange key) {
    flights.detachLoads(unconfirmedWrites.toStoreKey(key));
    flights.detachLoads(unconfirmedWrites.toStoreKey(key.toggleSignalPrefix()));
  }

  /** Detaches loads before the command and again afterwards, as new loads may begin meanwhile. */
  private static CompletableFuture<?> detachLoadsAround(
      Runnable detach, Supplier<CompletionStage<?>> command) {
    detach.run();
    return WriteAttempt.startCommand(command).whenComplete((ignored, failure) -> detach.run());
  }

  CompletableFuture<?> revoke(Change change, PendingClear clear) {
    List<KeyRange> own = keysLoadedByCaller(change, clear);
    CompletableFuture<?> keys = revoke(own, null, change.deleter(), change.ownGrants());
    if (clear.state == State.REVOKING_LEASES_ONLY) {
      own.forEach(key -> unconfirmedWrites.withLock(() -> clear.exemptKeys.put(key, true)));
      return CompletableFuture.allOf(keys, revokeAll(clear, clear.deleter));
    }
    // Ignore exemptKeys, because a foreground clear deletes even the keys written after it began.
    return CompletableFuture.allOf(
        keys, revokeAllExcept(own::contains, clear, clear.deleter, clear.deleter::revokeAll));
  }

  /** Revokes the leases that a clear covers, except those that a later write has revoked. */
  CompletableFuture<?> revokeAll(PendingClear clear, Deleter deleter) {
    return revokeAll(clear, deleter, deleter::revokeAll);
  }

  /** Works like {@link #revokeAll(PendingClear, Deleter)}, but sends another command. */
  CompletableFuture<?> revokeAll(PendingClear clear, Deleter deleter, PatternCommand command) {
    return revokeAllExcept(
        key -> unconfirmedWrites.withLock(() -> clear.exemptKeys.getOrDefault(key, false)),
        clear,
        deleter,
        command);
  }

  private CompletableFuture<?> revokeAllExcept(
      Predicate<KeyRange> exempt, PendingClear clear, Deleter deleter, PatternCommand command) {
    markClear(clear.range, deleter);
    Predicate<KeyRange> due = key -> clear.matchesPattern(key) && !exempt.test(key);
    return detachLoadsAround(
        () ->
            flights.detachMatchingLoads(
                key -> due.test(toKeyRange(key).withSignalPrefixLike(clear.range))),
        () -> command.send(clear.range.bytes(), key -> exempt.test(KeyRange.key(key))));
  }

  /** Returns the writing caller's running loads, except those that another local write outdated. */
  private Stream<GrantedLoad<?, ?>> validCallerLoads(List<Grant> grants) {
    return grants.stream()
        .<GrantedLoad<?, ?>>map(grant -> (GrantedLoad<?, ?>) grant)
        .filter(load -> load.isRunningInEngine(cache) && load.isKeyUnchanged());
  }

  private Stream<GrantedLoad<?, ?>> callerLoadsOfKey(List<Grant> grants, KeyRange key) {
    return validCallerLoads(grants).filter(load -> load.key().equals(key));
  }

  List<GrantedLoad<?, ?>> callerLoadsOfKey(Change change) {
    return change.ownGrants().isEmpty()
        ? List.of()
        : valueAndSignalKeys(change.range())
            .flatMap(key -> callerLoadsOfKey(change.ownGrants(), key))
            .toList();
  }

  List<KeyRange> keysLoadedByCaller(Change change, PendingClear clear) {
    return validCallerLoads(change.ownGrants())
        .map(load -> load.key().withSignalPrefixLike(clear.range))
        .filter(clear::matchesPattern)
        .toList();
  }

  private static Stream<KeyRange> valueAndSignalKeys(KeyRange key) {
    return Stream.of(key, key.toggleSignalPrefix());
  }

  private KeyRange toKeyRange(StoreKey key) {
    byte[] bytes = key.bytes();
    return KeyRange.key(Arrays.copyOfRange(bytes, cache.space().prefix().length, bytes.length));
  }
}
