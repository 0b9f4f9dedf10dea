/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.load;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.internal.cache.adopt.miss.UnsharedKey;
import dev.paddock.spring.boot.internal.context.DatabaseResources;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A key whose load cannot be shared, for example during a Redis outage. Each caller runs the method
 * within the load limit, and then runs Spring's put if {@link #storesResult} is true.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The futures of a Grant never fail.
public record UnsharedEntry(Protector protector, boolean storesResult, Object id)
    implements ProtectedEntry {
  public UnsharedEntry(Protector protector, boolean storesResult) {
    this(protector, storesResult, new Object());
  }

  public static <T extends @Nullable Object> T callWithinLoadLimit(
      dev.paddock.Cache<?, ?> engine, Supplier<T> method) {
    return engine.configuration().loadLimit() == null
        ? method.get()
        : callWithPermit(Protector.of(engine), method);
  }

  @SuppressWarnings("NullAway") // The result is null only if the method returns null.
  public static <T extends @Nullable Object> T callWithPermit(
      Protector protector, Supplier<T> method) {
    Supplier<Claimant> caller =
        () ->
            Claimant.UNKNOWN
                .withDbConnection(DatabaseResources.mayHoldConnection())
                .withoutWaiting();
    UnsharedKey<T> key = new UnsharedKey<>(() -> protector, method);
    return new ClaimLoop<>(key, caller, ActiveLoad.current(), null)
        .get(load -> load.run(method::get));
  }

  /** Starts a method once it has a load permit. Cancelling the result stops waiting for one. */
  public static CompletableFuture<@Nullable Object> startWithinLoadLimit(
      dev.paddock.Cache<?, ?> engine, Supplier<CompletableFuture<@Nullable Object>> method) {
    CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    CompletableFuture<@Nullable Object> result =
        new UnsharedEntry(Protector.of(engine), false)
            .getOrLoadAsync(
                load -> load.run(method::get),
                () -> Claimant.UNKNOWN,
                ActiveLoad.current(),
                cancelled);
    result.whenComplete((value, failure) -> cancelled.complete(true));
    return result;
  }

  @Override
  public @Nullable Object getOrLoad(
      ClaimLoop.Loader<Object, RuntimeException> loader,
      Supplier<Claimant> caller,
      @Nullable ActiveLoad parent) {
    return newClaimLoop(caller, parent).get(loader);
  }

  public ClaimLoop<Object> newClaimLoop(Supplier<Claimant> caller, @Nullable ActiveLoad parent) {
    return new ClaimLoop<>(new UnsharedKey<>(this::protector, id), caller, parent, null);
  }

  @Override
  public CompletableFuture<@Nullable Object> getOrLoadAsync(
      Function<ActiveLoad, CompletableFuture<@Nullable Object>> loader,
      Supplier<Claimant> caller,
      @Nullable ActiveLoad parent,
      CompletableFuture<?> cancelled) {
    return newClaimLoop(caller, parent).getAsync(loader, cancelled);
  }

  @Override
  public void putWithoutLease(Runnable put) {
    if (storesResult) {
      put.run();
    }
  }

  /** Releases the load permit before the put, because the put may block until it times out. */
  @Override
  public ResultStorer newResultStorer(ActiveLoad load) {
    return put -> {
      load.skip();
      if (storesResult) {
        put.run();
      }
      return completedFuture(true);
    };
  }
}
