/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static java.util.Objects.requireNonNull;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the concurrent logins of one client share a request. Until jetcd has an auth token, it logs
 * in for every command. etcd hashes the password each time, which can stall a restarted member.
 */
final class LoginCoalescer implements ClientInterceptor {
  private final AtomicReference<CompletableFuture<Object>> latestLogin =
      new AtomicReference<>(CompletableFuture.completedFuture(""));
  private final Duration timeout;

  LoginCoalescer(Duration timeout) {
    this.timeout = timeout;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new ClientCall<>() {
      private @Nullable Listener<R> listener;

      @Override
      public void start(Listener<R> responses, Metadata headers) {
        listener = responses;
      }

      @Override
      @SuppressWarnings("unchecked") // Every call is a login, so R is always the same type.
      public void sendMessage(Q request) {
        Listener<R> responses = requireNonNull(listener);
        login(
                () ->
                    next.newCall(
                        method, options.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)),
                request)
            .whenComplete(
                (response, error) -> {
                  if (error == null) {
                    responses.onMessage((R) response);
                  }
                  responses.onClose(
                      error == null ? Status.OK : Status.fromThrowable(error), new Metadata());
                });
      }

      @Override
      public void request(int messages) {}

      @Override
      public void halfClose() {}

      @Override
      public void cancel(@Nullable String message, @Nullable Throwable cause) {}
    };
  }

  private <Q, R> CompletionStage<Object> login(Supplier<ClientCall<Q, R>> newCall, Q request) {
    CompletableFuture<Object> before = requireNonNull(latestLogin.get());
    CompletableFuture<Object> result = new CompletableFuture<>();
    if (!before.isDone() || !latestLogin.compareAndSet(before, result)) {
      return requireNonNull(latestLogin.get());
    }
    ClientCall<Q, R> call = newCall.get();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            result.complete(response);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            result.completeExceptionally(status.asRuntimeException());
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
    return result;
  }
}
