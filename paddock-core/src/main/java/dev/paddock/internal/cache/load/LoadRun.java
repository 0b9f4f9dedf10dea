/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.AsyncLoader;
import dev.paddock.LoadContext;
import dev.paddock.Loader;
import dev.paddock.internal.Checks;
import dev.paddock.internal.async.CallerContext;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.entry.EntryCoder;
import dev.paddock.internal.cache.entry.EntryPolicy;
import dev.paddock.internal.cache.limit.Permit;
import dev.paddock.internal.cache.load.bulk.BatchMember;
import dev.paddock.internal.cache.load.bulk.BulkLoad;
import dev.paddock.internal.cache.load.bulk.GrantBatcher;
import dev.paddock.internal.cache.load.call.ClaimCall.GrantingLoader;
import dev.paddock.internal.cache.load.call.LoadStack;
import dev.paddock.internal.cache.load.fill.FillLease;
import dev.paddock.internal.cache.loader.ThreadBoundLoader;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One invocation of a loader. It is the loader's {@link LoadContext}, and holds its result. */
public final class LoadRun<K, V> implements BatchMember<K, V> {

  private final K key;
  private final StoreKey storeKey;
  private final Loader<K, V> loader;
  private final @Nullable FillLease lease;
  private final CacheContext<K, V> cache;
  private final Supplier<@Nullable V> staleValue;

  private final Consumer<LoadRun<K, V>> onEnd;

  private volatile @Nullable Duration timeToLive;
  private volatile @Nullable Duration serveStaleFor;
  private volatile @Nullable Duration coolDown;
  private volatile @Nullable V keptStaleValue;
  private final AtomicReference<List<String>> tags = new AtomicReference<>(List.of());
  private volatile boolean cachingSkipped;
  private volatile boolean markedAbsent;
  private @Nullable V value;
  private @Nullable Throwable failure;
  private boolean interrupted;
  private boolean cancelled;

  /** Whether the failure is that of a query for several keys, any of which may have caused it. */
  volatile boolean failedWithOtherKeys;

  EntryCoder.@Nullable Payload encodedValue;

  /** The load's permits; null if the load skips the cache and uses {@link #callerPermits}. */
  @Nullable LoadPermits<K, V> permits;

  List<Permit> callerPermits = List.of();

  /** The attempt that started this run; null if the load skips the cache. */
  @Nullable LoadAttempt<K, V> attempt;

  LoadRun(
      K key,
      StoreKey storeKey,
      Loader<K, V> loader,
      @Nullable FillLease lease,
      CacheContext<K, V> cache,
      Supplier<@Nullable V> staleValue,
      Consumer<LoadRun<K, V>> onEnd) {
    this.key = key;
    this.storeKey = storeKey;
    this.loader = loader;
    this.lease = lease;
    this.cache = cache;
    this.staleValue = staleValue;

    this.onEnd = onEnd;
  }

  /** Runs the loader and records its result or failure. Only an {@link Error} is rethrown. */
  void run(CallerContext context) {
    if (permits != null && !permits.tryTakePermit(loader)) {
      cancel();
    } else if (loader instanceof BulkLoad) {
      // Skip restoring the caller's thread-locals, because the batch does that when it runs.
      load();
    } else {
      context.run(
          () ->
              LoadStack.run(
                  cache.space(), List.of(storeKey), false, borrowablePermits(), this::load),
          error -> complete(null, error));
    }
  }

  @Override
  public @Nullable Permits permits() {
    return permits;
  }

  @Override
  public List<Permit> borrowablePermits() {
    return permits == null ? callerPermits : permits.borrowablePermits();
  }

  private void load() {
    try {
      if (loader instanceof AsyncLoader<K, V> async) {
        CompletionStage<? extends @Nullable V> stage = async.loadAsync(key, this);
        if (stage == null) {
          throw new IllegalStateException(
              "the asynchronous loader of "
                  + storeKey
                  + " returned null instead of a stage: for \"there is none\" return a stage that"
                  + " completes with null");
        }
        stage.whenComplete((result, error) -> {
          if (error == null) {
            complete(result, null);
          } else {
            complete(null, FutureErrors.unwrapAll(error));
          }
        });
      } else if (loader instanceof GrantingLoader<K, V> granting) {
        GrantBatcher<K, V> batcher = GrantBatcher.of(granting.claimant());
        if (batcher == null) {
          grantToCaller();
        } else {
          batcher.add(this);
        }
      } else {
        complete(loader.load(key, this), null);
      }
    } catch (ThreadBoundLoader.NeedsCallerThreadException e) {
      cancel();
    } catch (Error e) {
      complete(null, e);
      throw e;
    } catch (Throwable e) {
      complete(null, e);
    }
  }

  @Override
  public void grantToCaller() {
    GrantingLoader<K, V> granting = (GrantingLoader<K, V>) loader;
    if (!granting.answer().complete(new GrantedLoad<>(this, granting.observer()))) {
      cancel();
    }
  }

  @Override
  public void cancel() {
    cancelled = true;
    failure = new CancellationException("all callers left before the load started");
    onEnd.accept(this);
  }

  private void complete(@Nullable V result, @Nullable Throwable error) {
    V unchanged = keptStaleValue;
    value = markedAbsent ? null : unchanged != null ? unchanged : result;
    failure = error;
    if (error != null) {
      boolean caught = isInterrupt(error);
      interrupted = caught || Thread.currentThread().isInterrupted();
      if (caught) {
        Thread.currentThread().interrupt();
      }
    }
    onEnd.accept(this);
  }

  /** Ends the run of a {@link GrantedLoad}, without reading or setting the interrupt flag. */
  void completeGrantedLoad(@Nullable V result, @Nullable Throwable error) {
    value = result;
    failure = error;
    interrupted = error != null && isInterrupt(error);
    onEnd.accept(this);
  }

  private static boolean isInterrupt(Throwable error) {
    Throwable cause = error;
    for (int depth = 0; cause != null && depth < 20; depth++) {
      if (cause instanceof InterruptedException) {
        return true;
      }
      cause = cause.getCause();
    }
    return false;
  }

  @Nullable V value() {
    return value;
  }

  @Nullable Throwable failure() {
    return failure;
  }

  boolean failedByInterrupt() {
    return interrupted;
  }

  boolean isCancelled() {
    return cancelled;
  }

  boolean isNonBlocking() {
    if (isPartOfBulkRead(loader) && permits != null && permits.awaitsBatchPermit()) {
      return true;
    }
    return loader instanceof BulkLoad<K, V> batch ? batch.isNonBlocking() : isAsynchronous(loader);
  }

  static boolean isPartOfBulkRead(@Nullable Loader<?, ?> loader) {
    return loader instanceof BulkLoad
        || (loader instanceof GrantingLoader<?, ?> granting && granting.claimant().batch() != null);
  }

  static boolean isAsynchronous(Loader<?, ?> loader) {
    return loader instanceof AsyncLoader
        || (loader instanceof GrantingLoader<?, ?> granting && !granting.blocking());
  }

  @Override
  public StoreKey storeKey() {
    return storeKey;
  }

  boolean isCachingSkipped() {
    return cachingSkipped;
  }

  List<String> tags() {
    return requireNonNull(tags.get());
  }

  boolean keepsStaleValue() {
    return keptStaleValue != null;
  }

  @Nullable Duration timeToLiveOverride() {
    return timeToLive;
  }

  @Nullable Duration staleWindowOverride() {
    return serveStaleFor;
  }

  @Nullable Duration coolDownOverride() {
    return coolDown;
  }

  void failWith(Throwable error) {
    failure = error;
  }

  @Override
  public K key() {
    return key;
  }

  @Override
  public @Nullable V staleValue() {
    return staleValue.get();
  }

  @Override
  public boolean isLeased() {
    return lease != null && !lease.refused;
  }

  @Override
  public boolean isLeaseLost() {
    return lease != null && lease.isLost();
  }

  @Override
  public void onLeaseLost(Runnable callback) {
    if (lease != null) {
      lease.onLost(callback);
    }
  }

  @Override
  public void timeToLive(Duration duration) {
    timeToLive = Checks.checkTimeToLive(duration, "timeToLive");
  }

  @Override
  public void serveStaleFor(Duration duration) {
    Checks.checkUpToTenYears(duration, "serveStaleFor");
    Duration staleLimit = EntryPolicy.staleRetention(cache.config());
    if (duration.compareTo(staleLimit) > 0) {
      throw new IllegalArgumentException(
          "serveStaleFor of one value can only be shorter than the cache's, which is "
              + staleLimit
              + ", is "
              + duration
              + ": raise serveStaleFor or failSafeFor of the cache");
    }
    serveStaleFor = duration;
  }

  @Override
  public void notModified() {
    V unchanged = staleValue();
    if (unchanged == null) {
      throw new IllegalStateException(
          "there is no stale value of "
              + storeKey
              + " that could be kept: call notModified only if staleValue() is not null");
    }
    keptStaleValue = unchanged;
  }

  @Override
  public void coolDown(Duration duration) {
    coolDown = Checks.checkUpToOneDay(duration, "coolDown");
  }

  @Override
  public void tags(String... names) {
    if (cache.barriers() == null) {
      throw new IllegalStateException(
          "the cache of " + storeKey + " was built without tags: set tagLag to use them");
    }
    tags.updateAndGet(before -> Checks.mergeTags(before, names));
  }

  @Override
  public void releasePermit() {
    if (permits != null) {
      permits.releaseFleetPermit();
    }
  }

  @Override
  public void skipCaching() {
    cachingSkipped = true;
  }

  @Override
  public void markAbsent() {
    markedAbsent = true;
  }
}
