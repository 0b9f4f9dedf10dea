/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.LeaseInspection;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.LossWatch;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Grants leases of at most 15 seconds, as ZooKeeper does. */
final class SessionStore implements LeaseStore, LossWatch {
  boolean silent;
  boolean renewed;
  boolean released;

  @Override
  public String kind() {
    return "test";
  }

  @Override
  public Duration leaseTimeMin() {
    return Duration.ofSeconds(1);
  }

  @Override
  public Duration leaseTimeMax() {
    return Duration.ofSeconds(15);
  }

  @Override
  public Runnable watch(String name, String owner, Consumer<Signal> onSignal) {
    return () -> {};
  }

  @Override
  public CompletionStage<LeaseReply> acquire(LeaseRequest request) {
    return completedFuture(new LeaseReply(LeaseReply.Status.GRANTED, 1, request.leaseMillis()));
  }

  @Override
  public CompletionStage<LeaseExtension> extend(
      String name, String owner, long token, long leaseMillis) {
    renewed = true;
    return silent
        ? new CompletableFuture<>()
        : completedFuture(new LeaseExtension(true, leaseMillis));
  }

  @Override
  public CompletionStage<Boolean> release(String name, String owner) {
    released = true;
    return completedFuture(true);
  }

  @Override
  public HintSubscription subscribe(String name, Runnable onHint) {
    throw new AssertionError("nobody waits");
  }

  @Override
  public CompletionStage<LeaseInspection> inspect(String name) {
    throw new AssertionError("nobody asks");
  }

  @Override
  public void close() {}
}
