/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.Lease;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** The leases that each thread has entered. */
public final class LeasedScopes {
  // Weak, because a ShedLock lock may be unlocked by another thread, or never.
  private static final ThreadLocal<Deque<WeakReference<Scope>>> SCOPES =
      ThreadLocal.withInitial(ArrayDeque::new);

  private LeasedScopes() {}

  public static Optional<Lease> current() {
    for (WeakReference<Scope> reference : SCOPES.get()) {
      Scope scope = reference.get();
      if (scope != null) {
        return Optional.of(scope.lease);
      }
    }
    return Optional.empty();
  }

  public static Scope enter(Lease lease) {
    Scope scope = new Scope(lease);
    SCOPES.get().removeIf(reference -> reference.refersTo(null));
    SCOPES.get().push(scope.reference);
    return scope;
  }

  /** The time during which a lease is current. Any thread may end it, in any order. */
  public static final class Scope {
    private final Lease lease;
    private final WeakReference<Scope> reference = new WeakReference<>(this);

    private Scope(Lease lease) {
      this.lease = lease;
    }

    public void exit() {
      reference.clear();
    }
  }
}
