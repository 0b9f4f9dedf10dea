/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.WriteSequencer.Change;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs one put or delete, in order with this process's other writes of the key. */
record AsideWrite<V>(AsideKey<V> key, KeyWriter<V> writer) {
  AsideWrite(AsideKey<V> key) {
    this(key, key.writer());
  }

  void put(V value, @Nullable Duration timeToLive) {
    Duration effective = key.effectiveTtl(timeToLive);
    Runnable set = () -> writer.write(value, effective);
    if (!key.hasEngine()) {
      set.run();
      return;
    }
    KeyRange range = markKeyChanged();
    Deleter deleter = writer.deleter();
    List<Grant> own = ActiveLoad.grantsOfCurrentThread();
    boolean revokes = sequencer().putMustRevokeLeases(effective, deleter, own);
    boolean untracked = tryBeginUntrackedWrite(List.of(range), revokes);
    if (!untracked || sequencer().hasUnfinishedWrite(range)) {
      sendInOrder(new Change(range, key.encode(value), deleter, own, revokes && !untracked), set);
      return;
    }
    if (!revokes) {
      sequencer().stopSharingLoads(range);
    }
    set.run();
  }

  void delete() {
    deleteRange(this::markKeyChanged, writer::delete);
  }

  /** Deletes the key in the background, and revokes all its leases, even this thread's own. */
  void deleteInBackground() {
    sequencer()
        .evictInBackground(
            new Change(KeyRange.key(key.engineKey()), null, writer.deleter(), List.of()));
  }

  void deleteMatching() {
    deleteRange(this::markMatchingKeysChanged, writer::deleteMatching);
  }

  /** Works like {@link #tryBeginUntrackedWrite}, for a delete. */
  boolean tryBeginUntrackedDelete(List<KeyRange> ranges) {
    if (key.unprotectedMode() == null) {
      writer.beforeDelete(ranges);
    }
    return tryBeginUntrackedWrite(ranges, true);
  }

  /**
   * If the engine must track (order and replay) the write, returns false. Otherwise revokes leases
   * as needed and returns true, and the caller sends the application's own command.
   */
  private boolean tryBeginUntrackedWrite(List<KeyRange> ranges, boolean revokes) {
    UnprotectedMode mode = key.unprotectedMode();
    if (mode == null) {
      return writer.revokeIfReplayUnsafe(ranges, revokes);
    }
    if (mode.revokesLeases() && revokes) {
      writer.revokeInBackground(ranges);
    }
    return true;
  }

  private KeyRange markKeyChanged() {
    ActiveLoad.markKeyChanged(key.id());
    return KeyRange.key(key.engineKey());
  }

  private KeyRange markMatchingKeysChanged() {
    KeyRange pattern = KeyRange.pattern(key.engineKey());
    ActiveLoad.dropNestedPuts(pattern);
    return pattern;
  }

  private void deleteRange(Supplier<KeyRange> keys, Runnable command) {
    KeyRange range = key.hasEngine() ? keys.get() : null;
    if (range == null || tryBeginUntrackedDelete(List.of(range))) {
      command.run();
      return;
    }
    // In a transaction, use the application's delete, which may be deferred until the commit.
    sendInOrder(
        new Change(range, null, writer.deleter(), ActiveLoad.grantsOfCurrentThread()),
        key.isInTransaction() ? command : null);
  }

  /** Applies a change by running the command. Without a command, uses the change's deleter. */
  private void sendInOrder(Change change, @Nullable Runnable command) {
    WriteSequencer.Command<RuntimeException> own =
        command == null
            ? null
            : () -> {
              command.run();
              return null;
            };
    boolean quiet = key.protector().configuration().returnWhenQueued();
    // Replay a failed pattern delete only if the application has opted in with returnWhenQueued,
    // because the replay also deletes keys that were written in the meantime.
    sequencer()
        .run(change, new BlockingSender(key, quiet || !change.range().isPattern()), own, quiet);
  }

  private WriteSequencer sequencer() {
    return key.protector().writeSequencer();
  }

  private record BlockingSender(AsideKey<?> key, boolean allowsReplay)
      implements WriteSequencer.Sender {
    @Override
    public CompletableFuture<?> runStep(Supplier<CompletableFuture<?>> step) {
      CompletableFuture<?> started = key.send(step, CompletableFuture::isDone);
      started.handle((result, failure) -> true).join();
      return started;
    }
  }
}
