/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.internal.cache.adopt.StaleValue;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.cache.transaction.WriteTiming;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.dispatch.CallerThreadScope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/** A key that a caller did not find in an adopted cache, or whose value it refreshes early. */
@SuppressWarnings("FutureReturnValueIgnored") // The futures of a Grant never fail.
public final class AdoptedEntry extends WriterEntry {
  private static final Duration LEASE_REPLY_TIMEOUT = Duration.ofSeconds(2);

  private final FactoryRoute route;
  private final boolean isSyncMethod;

  private final boolean storesInBackground;

  private final Function<byte[], Cache.@Nullable ValueWrapper> decoder;
  private final Consumer<RuntimeException> putErrorHandler;
  private final @Nullable EarlyRefreshHit refreshHit;
  private final @Nullable StaleValue staleValue;

  /** Set if a put without a lease is unsafe: the result may be outdated, or Redis may be down. */
  private volatile boolean skipsPutWithoutLease;

  private volatile @Nullable RuntimeException lastSendFailure;

  private volatile boolean callerBlocks;
  private volatile @Nullable Thread callerThread;

  public AdoptedEntry(
      ReadObserver.Reply miss,
      boolean isSyncMethod,
      WriteTiming putTiming,
      Function<byte[], Cache.@Nullable ValueWrapper> decoder,
      Consumer<RuntimeException> putErrorHandler,
      @Nullable EarlyRefreshHit refreshHit) {
    super(miss, putTiming, miss.sharingScope());
    this.refreshHit = refreshHit;
    this.isSyncMethod = isSyncMethod;
    this.route = writerKey.writer().route();
    // A refresh must not store without a lease, or it could bring back a value that was deleted.
    this.skipsPutWithoutLease =
        refreshHit != null
            || !miss.allowsPutWithoutLease(isSyncMethod)
            || (sharingScope != SharingScope.FLEET && writerKey.needsLeaseToStore());
    this.staleValue = miss.stale();
    // Until a reload has stored its value, the caller's next read would get the old one.
    this.storesInBackground =
        !isSyncMethod
            && refreshHit == null
            && staleValue == null
            && writerKey.writer().sendsWritesInBackground();
    this.decoder = decoder;
    this.putErrorHandler = putErrorHandler;
  }

  /** Lets an asynchronous method load on the calling thread, as it would without Paddock. */
  public void allowCallerThreadLoad() {
    callerThread = Thread.currentThread();
  }

  /** Spring locks around a blocking {@code sync} method if the cache has a locking writer. */
  @Override
  public boolean sharesLoadsThroughLock() {
    return isSyncMethod
        && writerKey.cache().options().confirmLoads() != ConfirmLoads.ALWAYS
        && SpringInternals.mayLockDuringLoad(writerKey.writer().target());
  }

  @Override
  public boolean mayLoadOnThisThread() {
    return Thread.currentThread().equals(callerThread);
  }

  @Override
  public boolean isRefresh() {
    return refreshHit != null;
  }

  @Override
  protected @Nullable Hit<Object> hitToRefresh() {
    return refreshHit == null ? null : refreshHit.toHit();
  }

  @Override
  public @Nullable StaleValue staleValue() {
    return staleValue;
  }

  @Override
  public byte[] engineKey() {
    return writerKey.key();
  }

  @Override
  public @Nullable Found<Object> decode(byte[] bytes) {
    return toFound(decoder.apply(bytes));
  }

  @Override
  public <T extends @Nullable Object> T send(Supplier<T> work, Predicate<T> done) {
    try (CallerThreadScope thread = route.openCallerThreadScope()) {
      T started = work.get();
      thread.sendUntil(() -> done.test(started));
      lastSendFailure = thread.outageFailure();
      if (lastSendFailure != null) {
        skipsPutWithoutLease = true;
        sharingScope = SharingScope.PROCESS_IN_OUTAGE;
      }
      return started;
    }
  }

  @Override
  public Claim claim(Supplier<Claim> claim, boolean blocks, boolean refresh) {
    callerBlocks = blocks;
    Claim made =
        send(
            () -> route.requestLease(blocks, refresh, claim),
            sent -> !blocks || storesInBackground || sent.answer().isDone());
    if (!blocks && mayLoadOnThisThread()) {
      // Wait briefly for the lease, so that the method runs on this thread, with its thread-locals.
      ThreadUtils.awaitQuietly(
          CompletableFuture.anyOf(made.answer(), made.whenWaitStarts()), LEASE_REPLY_TIMEOUT);
    }
    return made;
  }

  @Override
  public Claim claimInBatch(Supplier<Claim> claim, boolean withOtherKeys) {
    callerBlocks = true;
    return withOtherKeys ? route.sendForPage(claim) : claim.get();
  }

  @Override
  public int maxConcurrentCommands() {
    return route.maxConcurrentPageCommands();
  }

  /** Makes the load store nothing unless it has a lease. */
  public void skipPutWithoutLease() {
    skipsPutWithoutLease = true;
  }

  @Override
  public void putWithoutLease(Runnable put) {
    if (!skipsPutWithoutLease) {
      super.putWithoutLease(put);
    }
  }

  @Override
  protected ResultStorer storerForGrantedLoad(ActiveLoad load) {
    CompletableFuture<Boolean> current =
        skipsPutWithoutLease ? completedFuture(true) : writerKey.startChangeCheck();
    return put -> {
      List<CompletableFuture<?>> written = new ArrayList<>(1);
      ExpectedPut.runAndIntercept(
          this, load, (value, ttl) -> written.add(fill(load, current, value, ttl)), put);
      return written.isEmpty() ? completedFuture(true) : written.get(0);
    };
  }

  /** Stores the value under the lease. The result completes when the caller may return. */
  private CompletableFuture<?> fill(
      ActiveLoad load, CompletableFuture<Boolean> isCurrent, byte[] value, @Nullable Duration ttl) {
    boolean waits = callerBlocks && !storesInBackground;
    if (waits) {
      isCurrent.join();
    }
    if (load.fillsWithOthers()) {
      // A page reports no failed put, so it needs no fallback that would show the error.
      skipsPutWithoutLease = true;
      CompletableFuture<?> ended =
          load.fill(value, ttl, isCurrent, false).thenAccept(fill -> afterFill(fill, value, ttl));
      return waits ? ended : completedFuture(true);
    }
    lastSendFailure = null;
    CompletableFuture<Fill> filled = load.fill(value, ttl, isCurrent, waits);
    RuntimeException failure = lastSendFailure;
    if (failure != null) {
      throw failure;
    }
    if (waits || filled.isDone()) {
      afterFill(filled.join(), value, ttl);
    } else if (storesInBackground) {
      filled.thenAccept(fill -> afterFill(fill, value, ttl));
    } else {
      return filled.thenAcceptAsync(
          fill -> {
            try {
              afterFill(fill, value, ttl);
            } catch (RuntimeException e) {
              putErrorHandler.accept(e);
            }
          },
          writerKey.cache().protector().executor());
    }
    return completedFuture(true);
  }

  @Override
  public Runnable evictionTask() {
    WriterKey key = writerKey;
    return () -> new AdoptedWrites(key.writer(), key.cache()).evictInBackground(key.key());
  }

  /**
   * If the engine could not store the value, falls back to the application's writer, so that errors
   * surface as they do without Paddock. A failed fill has no fallback in the background or after an
   * interrupt, because no caller would wait for the error. With the outbox there is no fallback
   * either, because the writer's put could reach Redis after an eviction that the outbox has
   * delivered.
   */
  private void afterFill(Fill fill, byte[] value, @Nullable Duration ttl) {
    writerKey.writer().store().nearCaches().drop(writerKey.key());
    boolean awaited = !storesInBackground && !Thread.currentThread().isInterrupted();
    boolean unstored = fill == Fill.UNPROTECTED || (fill == Fill.FAILED && awaited);
    if (unstored && !skipsPutWithoutLease && !writerKey.needsLeaseToStore()) {
      writerKey.putWithoutLease(value, ttl, storesInBackground);
    } else if (!unstored && fill != Fill.FAILED) {
      writerKey.writer().statistics().incPuts(writerKey.cache().name());
    }
  }
}
