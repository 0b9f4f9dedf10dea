/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.aside.AsideKey.Timing;
import dev.paddock.internal.aside.AsideKey.Unavailable;
import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.Grant.Fill;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs a granted load, and ends its grant whatever happens. */
record AsideFill<V>(AsideKey<V> key, @Nullable Duration timeToLive) {
  /** How long a lease waits for a commit. Transactions may be waiting for each other's keys. */
  private static final Duration COMMIT_WAIT = Duration.ofSeconds(2);

  /** What the caller's own read has led to. */
  enum Reason {
    MISS,
    OUTAGE,
    REFRESH
  }

  <E extends Exception> @Nullable V load(
      Grant grant, ValueLoader<? extends V, E> loader, Reason reason) throws E {
    try {
      RunningLoad<V> load = new RunningLoad<>(key.id(), reason == Reason.REFRESH);
      V value = load.run(grant.scope(), loader);
      if (value == null) {
        end(() -> grant.skip(Grant.UNSHARED));
      } else if (load.changedItsKey()) {
        // Its own change has fenced the fill. Without Paddock, the result would be written last.
        quietly(() -> key.write(value, timeToLive));
        end(() -> grant.skip(null));
      } else if (key.isDirect()) {
        store(grant, value, reason);
      } else {
        storeIndirectly(grant, value);
      }
      return value;
    } catch (Throwable e) {
      if (Thread.currentThread().isInterrupted()) {
        end(grant::giveUp);
      } else {
        end(() -> grant.fail(e));
      }
      throw e;
    }
  }

  private void store(Grant grant, V value, Reason reason) {
    byte[] bytes = key.encode(value);
    if (reason == Reason.MISS && key.timing() == Timing.AT_COMMIT) {
      grant.defer(COMMIT_WAIT);
      key.fillAtCommit(grant, () -> end(() -> grant.fill(bytes, timeToLive)));
      return;
    }
    Fill fill = end(() -> grant.fill(bytes, timeToLive));
    if (reason == Reason.MISS && key.outage() == null) {
      if (fill == Fill.UNPROTECTED) {
        // Redis answers the application but not the engine, perhaps because of an ACL.
        quietly(() -> key.writeIfAbsent(value, timeToLive));
      } else if (fill == Fill.REFUSED) {
        quietly(key::checkType);
      }
    }
  }

  /** Writes the value through the application, and undoes that if the lease has been revoked. */
  private void storeIndirectly(Grant grant, V value) {
    boolean written;
    try {
      written = grant.isStorable() && key.guarded(() -> key.writeIfAbsent(value, timeToLive));
    } catch (Unavailable e) {
      written = false;
    }
    if (signal(grant) == Fill.REFUSED && written) {
      quietly(key::delete);
    }
  }

  /** Tells the waiters to read again. */
  private Fill signal(Grant grant) {
    return end(() -> grant.fill(new byte[0], Duration.ofMillis(1)));
  }

  /** Returns the stored value, if there is one by now. The caller's own miss stands otherwise. */
  @Nullable V readAgain() {
    try {
      return key.<@Nullable V>guarded(key::read);
    } catch (RuntimeException e) {
      return null;
    }
  }

  /** As {@link #readAgain()}. A value ends the grant. */
  @Nullable V readAgain(Grant grant) {
    V found = readAgain();
    if (found != null) {
      signal(grant);
    }
    return found;
  }

  private <T> T end(Supplier<CompletableFuture<T>> ending) {
    return key.send(ending, CompletableFuture::isDone).join();
  }

  private void quietly(Runnable command) {
    try {
      key.guarded(
          () -> {
            command.run();
            return true;
          });
    } catch (Unavailable e) {
      // The engine has reported it, and the caller has its value.
    }
  }
}
