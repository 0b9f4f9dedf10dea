/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.StoreCallback;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Coalesces identical commands. Callers that arrive while a command is in flight share the next
 * command, so nobody gets the reply to a command that was sent before their call.
 */
final class CommandCoalescer<T> {
  private final Object lock = new Object();

  private final Map<String, List<StoreCallback<T>>> waitersForNextRun = new HashMap<>();

  void send(String id, Consumer<StoreCallback<T>> command, StoreCallback<T> then) {
    synchronized (lock) {
      List<StoreCallback<T>> next = waitersForNextRun.putIfAbsent(id, new ArrayList<>());
      if (next != null) {
        next.add(then);
        return;
      }
    }
    run(id, command, List.of(then));
  }

  private void run(String id, Consumer<StoreCallback<T>> command, List<StoreCallback<T>> callers) {
    command.accept((reply, error) -> {
      List<StoreCallback<T>> next = takeQueuedCallers(id, error == null);
      if (error == null && !next.isEmpty()) {
        run(id, command, next);
      }
      callers.forEach(caller -> caller.accept(reply, error));
      if (error != null) {
        // Fail the queued callers too, so that they do not wait for a second timeout.
        next.forEach(caller -> caller.accept(null, error));
      }
    });
  }

  private List<StoreCallback<T>> takeQueuedCallers(String id, boolean sendAgain) {
    synchronized (lock) {
      List<StoreCallback<T>> next = requireNonNull(waitersForNextRun.remove(id));
      if (sendAgain && !next.isEmpty()) {
        waitersForNextRun.put(id, new ArrayList<>());
      }
      return next;
    }
  }
}
