/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import dev.paddock.spring.boot.internal.context.DatabaseResources;
import jakarta.persistence.OptimisticLockException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.hibernate.LockMode;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.FlushEntityEvent;
import org.hibernate.event.spi.PostLoadEvent;
import org.jspecify.annotations.Nullable;

/**
 * Fails the write of an entity that Hibernate read before a lock was taken, if its row has changed
 * since. It never changes an entity.
 *
 * <p>Taking a lock only marks the session, whatever its size. While the lock is held, listeners
 * note the entities that the session reads. Any other entity is compared with its row once, when it
 * is about to be written.
 */
final class EarlierEntities {
  /** The sessions that already had entities when their thread took a lock that it still holds. */
  private static final Map<SessionImplementor, Watch> WATCHED = new ConcurrentHashMap<>();

  /** The factories that have the listeners. Guarded by the class. */
  private static final Set<SessionFactoryImplementor> LISTENING = newWeakSet();

  /** {@code current} holds the entities that were read, written or compared since the last lock. */
  private record Watch(String messagePrefix, Set<EntityEntry> current, int locks) {
    @Nullable Watch withOneLockLess() {
      return locks == 1 ? null : new Watch(messagePrefix, current, locks - 1);
    }
  }

  private EarlierEntities() {}

  /** Watches this thread's sessions until the unlock, and returns whether any has entities. */
  static boolean watch(String messagePrefix, CompletableFuture<?> unlocked) {
    List<SessionImplementor> sessions =
        DatabaseResources.hibernateSessions().stream()
            .filter(each -> each.getPersistenceContextInternal().getNumberOfManagedEntities() > 0)
            .toList();
    for (SessionImplementor session : sessions) {
      listenTo(session.getFactory());
      WATCHED.compute(
          session,
          (_, old) -> new Watch(messagePrefix, newWeakSet(), old == null ? 1 : old.locks + 1));
      var _ =
          unlocked.thenRun(
              () -> WATCHED.computeIfPresent(session, (_, watch) -> watch.withOneLockLess()));
    }
    return !sessions.isEmpty();
  }

  private static <T> Set<T> newWeakSet() {
    return Collections.newSetFromMap(new WeakHashMap<>());
  }

  private static synchronized void listenTo(SessionFactoryImplementor factory) {
    if (LISTENING.add(factory)) {
      var events = factory.getEventEngine().getListenerRegistry();
      events.getEventListenerGroup(EventType.POST_LOAD).appendListener(EarlierEntities::onRead);
      events.getEventListenerGroup(EventType.FLUSH_ENTITY).appendListener(EarlierEntities::onFlush);
    }
  }

  private static void onRead(PostLoadEvent event) {
    // A stateless session's event has no session.
    SessionImplementor session = event.getSession();
    Watch watch = session == null ? null : WATCHED.get(session);
    if (watch != null) {
      watch.current.add(session.getPersistenceContextInternal().getEntry(event.getEntity()));
    }
  }

  private static void onFlush(FlushEntityEvent event) {
    SessionImplementor session = event.getSession();
    Watch watch = WATCHED.get(session);
    EntityEntry entry = event.getEntityEntry();
    // Hibernate checks a version itself, and never updates an entity without a loaded state.
    if (watch == null
        || entry.getPersister().isVersioned()
        || entry.getLoadedState() == null
        || watch.current.contains(entry)) {
      return;
    }
    // Nobody else can change a row that this transaction inserts or has written.
    if (!entry.isExistsInDatabase() || entry.getLockMode() == LockMode.WRITE) {
      watch.current.add(entry);
    } else if (isWritten(event)) {
      Optional<String> change = new RowComparison(session).describeChange(entry);
      if (change.isPresent()) {
        throw new OptimisticLockException(
            watch.messagePrefix
                + (entry.getPersister().getEntityName() + " " + entry.getId())
                + (" was read before the lock, and its row has changed since: " + change.get())
                + ". Read it only under the lock, or call EntityManager.refresh there before you"
                + " use it. "
                + EarlierReads.OPEN_IN_VIEW_ADVICE);
      }
      watch.current.add(entry);
    }
  }

  private static boolean isWritten(FlushEntityEvent event) {
    return event.getDirtyProperties() != null
        || event.getEntityEntry().getStatus() == Status.DELETED
        || Arrays.stream(event.getEntityEntry().getLoadedState())
            .anyMatch(field ->
                field instanceof PersistentCollection<?> collection
                    && collection.isDirty()
                    && RowComparison.mayOverwrite(collection, event.getSession()));
  }
}
