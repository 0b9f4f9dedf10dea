/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.call;

import dev.paddock.CallOptions;
import dev.paddock.LoadContext;
import dev.paddock.Loader;
import dev.paddock.Lookup;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.store.CacheEvents;
import dev.paddock.spi.StoreKey;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call whose caller has read the cache itself, and runs any load itself, as in an adopted cache.
 * The caller sees it as a {@link Claim}. Its steps contain no user code, so they run inline.
 */
public final class ClaimCall<K, V> extends Call<K, V> implements Claim {
  /** Stands in for a loader. Instead of running it, a flight completes the answer with a grant. */
  public record GrantingLoader<K, V>(
      CompletableFuture<Answer> answer, boolean blocking, Claimant claimant, GrantObserver observer)
      implements Loader<K, V>, Claimant.Provider {
    @Override
    public @Nullable V load(K key, LoadContext<K, V> context) {
      throw new IllegalStateException("the caller of a claim runs the load itself");
    }
  }

  private final GrantingLoader<K, V> grantingLoader;
  private final CompletableFuture<Boolean> waitStarted = new CompletableFuture<>();

  public ClaimCall(
      K key,
      StoreKey storeKey,
      CallOptions<K, V> options,
      long startNanos,
      boolean blocking,
      Claimant claimant,
      GrantObserver observer) {
    GrantingLoader<K, V> granting =
        new GrantingLoader<>(new CompletableFuture<>(), blocking, claimant, observer);
    super(key, storeKey, granting, options, startNanos, false);
    this.grantingLoader = granting;
  }

  @Override
  public CompletableFuture<Answer> answer() {
    return grantingLoader.answer;
  }

  @Override
  public void answer(Lookup<V> result) {
    answer()
        .complete(
            result.value() instanceof byte[] payload
                ? new Value(RawValues.unwrap(payload))
                : new NotGranted(null));
  }

  /** Reports nothing, because the caller has seen the miss itself. */
  @Override
  public void reportMiss(CacheEvents events) {}

  /** Emits no event. The caller may still reject the value, and so reports the avoided load. */
  @Override
  public boolean reportAvoidedLoad(CacheEvents events) {
    return true;
  }

  @Override
  public boolean mayHaveUncommittedChange() {
    return claimant().mayWrite();
  }

  @Override
  public boolean tryPassFailure(Failure failure) {
    answer().complete(failure);
    return true;
  }

  @Override
  public boolean tryLoadAlone() {
    onNotGranted(null);
    return true;
  }

  /** Ends the caller's wait without a value or a lease. */
  public void stopWaiting() {
    if (answer().complete(new NotGranted(null)) || answer().isCancelled()) {
      endWait();
    }
  }

  @Override
  public CompletableFuture<?> whenWaitStarts() {
    return waitStarted;
  }

  @Override
  public void onWaitStarted() {
    if (isRefreshing() || attemptFlags.callerTakesStaleValue()) {
      onNotGranted(null);
    } else {
      waitStarted.complete(true);
    }
  }

  @Override
  public void onNotGranted(@Nullable AcquireReply reply) {
    answer().complete(new NotGranted(reply));
  }

  @Override
  public boolean execute(Step step) {
    if (answer().isDone()) {
      return false;
    }
    step.run();
    return true;
  }

  @Override
  public void fail(Throwable failure) {
    answer().completeExceptionally(failure);
  }

  @Override
  public void onLoaderReturned() {}

  @Override
  public boolean hasEnded() {
    return answer().isDone();
  }

  @Override
  public boolean blocksCallerThread() {
    return grantingLoader.blocking;
  }
}
