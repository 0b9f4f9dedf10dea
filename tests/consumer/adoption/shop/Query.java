/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package shop;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** A database query that reads its row immediately, and returns it only once it is released. */
final class Query {
  final AtomicInteger runs = new AtomicInteger();
  final CompletableFuture<Boolean> released = new CompletableFuture<>();
  volatile String row = "old";

  CompletableFuture<String> start() {
    String read = row;
    runs.incrementAndGet();
    return released.thenApplyAsync(ignored -> read, Query::onNewThread);
  }

  static void onNewThread(Runnable task) {
    Thread thread = new Thread(task);
    thread.setDaemon(true);
    thread.start();
  }
}
