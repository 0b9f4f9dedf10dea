/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.Lease;
import dev.paddock.internal.lease.DirectLeaseOps;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import org.springframework.core.ReactiveAdapter;
import org.springframework.transaction.reactive.TransactionContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.ContextView;

/** Holds a lease for each subscription to a publisher, or each call of a suspending function. */
final class LeasedPublishers {
  /** The entry of the Reactor context that holds the leases which a nested call may share. */
  private record HeldLeases(List<SharedLease> leases) {}

  private LeasedPublishers() {}

  static Object newLeasedPublisher(
      LeasedMethod method, Function<List<SharedLease>, LeasedCallStarter> starterFactory) {
    List<SharedLease> heldAtCall = LeaseStack.heldLeases();
    Flux<Object> work =
        Flux.deferContextual(
            context -> {
              List<SharedLease> enclosing = new ArrayList<>(heldAtCall);
              enclosing.addAll(LeaseStack.heldLeases());
              context
                  .<HeldLeases>getOrEmpty(HeldLeases.class)
                  .ifPresent(held -> enclosing.addAll(held.leases()));
              return runUnderLease(method, starterFactory.apply(enclosing));
            });
    ReactiveAdapter adapter = method.reactiveAdapter;
    // singleOrEmpty holds the value back until this call has stopped using the lease.
    Publisher<Object> result = method.emitsMultipleValues ? work : work.singleOrEmpty();
    return adapter == null ? result : adapter.fromPublisher(result);
  }

  private static Flux<Object> runUnderLease(LeasedMethod method, LeasedCallStarter starter) {
    LeasedCall nested = starter.tryBeginNestedCall();
    if (nested != null) {
      return runAndRelease(method, Mono.just(nested));
    }
    Optional<SharedLease> former = starter.releasedEnclosingLease();
    if (former.isEmpty()) {
      return acquireAndRun(method, starter, () -> method.failOrLogSkip(starter.lockName));
    }
    // The enclosing call has ended, so wait until its lease is released and acquire a new one. If
    // another owner has taken the lock by then, fail instead of skipping the nested work.
    Runnable fail =
        () -> {
          throw method.newTimeoutException(starter.lockName);
        };
    return Mono.fromFuture(former.get().releaseOutcome, true)
        .thenMany(Flux.defer(() -> acquireAndRun(method, starter, fail)));
  }

  private static Flux<Object> acquireAndRun(
      LeasedMethod method, LeasedCallStarter starter, Runnable onHeld) {
    CompletableFuture<Optional<Lease>> acquiring = starter.acquireAsync();
    AtomicBoolean claimed = new AtomicBoolean();
    return Mono.fromFuture(acquiring, true)
        .flatMapMany(
            lease -> {
              if (lease.isEmpty()) {
                onHeld.run();
                return Flux.empty();
              }
              return runAndRelease(
                  method,
                  Mono.fromSupplier(
                      () -> claimed.getAndSet(true) ? null : starter.beginCall(lease.get())));
            })
        .doFinally(
            signal -> {
              // Release a lease that was granted just as the subscriber cancelled.
              if (!claimed.getAndSet(true)
                  && !acquiring.cancel(false)
                  && !acquiring.isCompletedExceptionally()) {
                acquiring.join().ifPresent(DirectLeaseOps::releaseUnused);
              }
            });
  }

  private static Flux<Object> runAndRelease(LeasedMethod method, Mono<LeasedCall> leasedCall) {
    return Flux.usingWhen(
        leasedCall,
        call -> invokeAsFlux(method, call),
        call -> Mono.create(sink -> call.releaseThen(sink::success)));
  }

  private static Flux<Object> invokeAsFlux(LeasedMethod method, LeasedCall call) {
    Flux<Object> work;
    try {
      Object result = call.invokeMethod();
      // Spring presents a suspending function as a Mono, or as a Flux if it returns a Flow.
      work =
          method.reactiveAdapter != null
              ? Flux.from(method.reactiveAdapter.toPublisher(result))
              : Flux.from(
                  result instanceof Publisher<?> publisher ? publisher : Mono.justOrEmpty(result));
    } catch (Throwable e) {
      return Flux.error(e);
    }
    Sinks.One<Boolean> lost = Sinks.one();
    AtomicBoolean stopped = new AtomicBoolean();
    call.stopOnLeaseLoss(
        () -> {
          stopped.set(true);
          var unused = lost.tryEmitValue(true);
        });
    return work.takeUntilOther(lost.asMono())
        .concatWith(
            Mono.defer(
                () ->
                    stopped.get()
                        ? Mono.error(
                            new CancellationException(
                                "lease \"" + call.lease.name() + "\" was lost"))
                        : Mono.empty()))
        .contextWrite(
            context -> {
              if (inReadWriteTransaction(context)) {
                call.warnIfJoinsTransaction();
              }
              return context
                  .put(Lease.class, call.lease)
                  .put(HeldLeases.class, new HeldLeases(call.heldLeases));
            });
  }

  private static boolean inReadWriteTransaction(ContextView subscriber) {
    return subscriber
        .<TransactionContext>getOrEmpty(TransactionContext.class)
        .filter(TransactionContext::isActualTransactionActive)
        .filter(transaction -> !transaction.isCurrentTransactionReadOnly())
        .isPresent();
  }
}
