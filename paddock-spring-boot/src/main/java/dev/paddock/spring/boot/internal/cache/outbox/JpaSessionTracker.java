/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.context.DatabaseResources;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Records when each JPA session was opened. A session can return entities that it read at any time
 * since then, and with open-in-view it outlives its transactions.
 */
final class JpaSessionTracker {
  private static final Map<Object, Long> OPENED_AT_NANOS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private JpaSessionTracker() {}

  /** Records when sessions are opened, if the bean is Spring's FactoryBean for JPA. */
  static void trackSessions(Object bean) {
    SpringInternals.addEntityManagerListener(
        bean, session -> OPENED_AT_NANOS.put(session, System.nanoTime()));
  }

  /** Returns when the oldest session that is bound to this thread was opened, if that is known. */
  static @Nullable Long earliestOpenNanos() {
    Long earliest = null;
    for (Object session : DatabaseResources.sessions()) {
      Long opened = OPENED_AT_NANOS.get(session);
      if (opened != null) {
        earliest = TransactionStart.earlierNanos(earliest, opened);
      }
    }
    return earliest;
  }
}
