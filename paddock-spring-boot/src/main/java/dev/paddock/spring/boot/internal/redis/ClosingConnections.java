/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Paddock's extra Lettuce connections that have not finished closing. A shutdown waits for them,
 * because they use the application's client or its resources.
 */
public final class ClosingConnections {
  private final Queue<CompletableFuture<?>> pending = new ConcurrentLinkedQueue<>();

  ClosingConnections() {}

  void add(CompletableFuture<?> closed) {
    pending.removeIf(CompletableFuture::isDone);
    pending.add(closed);
  }

  public CompletableFuture<?> whenClosed() {
    return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new));
  }
}
