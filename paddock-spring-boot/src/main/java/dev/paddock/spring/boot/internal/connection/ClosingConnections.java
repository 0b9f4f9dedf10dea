/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Paddock's connections on the application's Lettuce client that have not finished closing. A
 * shutdown waits for them, because the client would otherwise close them again and log a warning.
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
