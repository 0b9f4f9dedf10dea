/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.async.Backoff;
import dev.paddock.spi.Environment;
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
 *
 * <p>For the same reason, logins pause after a wrong password. During the pause, each login fails
 * with the previous refusal and sends nothing.
 */
final class LoginCoalescer implements ClientInterceptor {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final AtomicReference<CompletableFuture<Object>> latestLogin =
      new AtomicReference<>(CompletableFuture.completedFuture(""));
  private final Duration timeout;
  private final Environment environment;

  // Only the login in progress changes these, and it does so before it completes.
  private final Backoff backoff = new Backoff(FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS);
  private volatile long pausedUntilNanos;

  LoginCoalescer(Environment environment, Duration timeout) {
    this.environment = environment;
    this.pausedUntilNanos = environment.nanoTime();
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
            .whenComplete((response, error) -> {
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
    if (!before.isDone()
        || environment.nanoTime() - pausedUntilNanos < 0
        || !latestLogin.compareAndSet(before, result)) {
      return requireNonNull(latestLogin.get());
    }
    ClientCall<Q, R> call = newCall.get();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            backoff.reset();
            result.complete(response);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (String.valueOf(status.getDescription()).contains("authentication failed")) {
              pausedUntilNanos =
                  environment.nanoTime() + backoff.nextJitteredNanos(environment.randomLong());
            }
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
