/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.internal.claim.Coordinator;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.internal.claim.Writes;
import dev.paddock.internal.claim.Writes.Change;
import dev.paddock.internal.client.OpenLoad;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One put or delete: the application's own command, within the engine's order of writes. */
record AsideWrite<V>(AsideKey<V> key) {
  void put(V value, @Nullable Duration timeToLive) {
    change(value, false, () -> key.write(value, key.timeToLive(timeToLive)));
  }

  void delete() {
    change(null, false, key::delete);
  }

  void deleteMatching() {
    change(null, true, key::deleteMatching);
  }

  private void change(@Nullable V value, boolean isPattern, Runnable command) {
    if (!key.hasEngine()) {
      command.run();
      return;
    }
    if (!isPattern) {
      OpenLoad.onChange(key.id());
    }
    KeyRange range = isPattern ? KeyRange.pattern(key.engineKey()) : KeyRange.key(key.engineKey());
    if (key.writesByHand(List.of(range))) {
      command.run();
      return;
    }
    Writes.Command<RuntimeException> own =
        () -> {
          command.run();
          return null;
        };
    byte[] bytes = value == null ? null : key.encode(value);
    Coordinator.of(key.engine())
        .writes()
        .run(
            new Change(range, bytes, key.deleter(), OpenLoad.grants()),
            this::start,
            // A transaction may defer the application's own command until its commit.
            value == null && !key.isInTransaction() ? null : own,
            key.engine().configuration().returnWhenQueued());
  }

  private CompletableFuture<?> start(Supplier<CompletableFuture<?>> step) {
    CompletableFuture<?> started = key.send(step, CompletableFuture::isDone);
    started.handle((result, failure) -> true).join();
    return started;
  }
}
