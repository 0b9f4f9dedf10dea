/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Ends a leased publisher when a fatal error is thrown between it and its subscriber.
 *
 * <p>Reactor's operators throw a {@code LinkageError} or {@code VirtualMachineError} instead of
 * signalling it. Without a lock, that would reach the code that subscribed. With one, the work runs
 * after that code has returned, so nobody would see the error, and the lock would stay taken. The
 * guard cancels the call, which releases the lock, and signals the error in a wrapper.
 */
final class FatalErrorGuard implements CoreSubscriber<Object>, Subscription {
  private final CoreSubscriber<? super Object> downstream;
  private Subscription upstream = Operators.emptySubscription();
  private volatile boolean failed;

  private FatalErrorGuard(CoreSubscriber<? super Object> downstream) {
    this.downstream = downstream;
  }

  /** Returns a Mono for a Mono, and otherwise a Flux. */
  static Publisher<Object> guard(Publisher<Object> call) {
    Publisher<Object> guarded =
        Operators.<Object, Object>liftPublisher((source, actual) -> new FatalErrorGuard(actual))
            .apply(call);
    // With Hooks.onOperatorDebug, lift claims to support fusion, which the guard does not.
    return guarded instanceof Mono<Object> mono ? mono.hide() : Flux.from(guarded).hide();
  }

  @Override
  public Context currentContext() {
    return downstream.currentContext();
  }

  @Override
  public void onSubscribe(Subscription subscription) {
    upstream = subscription;
    downstream.onSubscribe(this);
  }

  @Override
  public void onNext(Object element) {
    if (failed) {
      Operators.onDiscard(element, currentContext());
    } else {
      deliver(() -> downstream.onNext(element));
    }
  }

  @Override
  public void onError(Throwable error) {
    deliver(() -> downstream.onError(error));
  }

  @Override
  public void onComplete() {
    deliver(downstream::onComplete);
  }

  @Override
  public void request(long count) {
    try {
      upstream.request(count);
    } catch (LinkageError | VirtualMachineError fatal) {
      // Do not rethrow: the requesting operator must keep running to pass the error on.
      fail(fatal);
    }
  }

  @Override
  public void cancel() {
    upstream.cancel();
  }

  private void deliver(Runnable signal) {
    if (failed) {
      return;
    }
    try {
      signal.run();
    } catch (LinkageError | VirtualMachineError fatal) {
      fail(fatal);
      // The subscriber of a nested call is still on the stack, and may catch it.
      throw fatal;
    }
  }

  private void fail(Error fatal) {
    if (!failed) {
      failed = true;
      upstream.cancel();
      // An operator that has already finished, such as Mono.flatMap, logs this instead.
      downstream.onError(new IllegalStateException(fatal));
    }
  }
}
