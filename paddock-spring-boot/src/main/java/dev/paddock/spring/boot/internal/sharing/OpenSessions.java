/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.sharing;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Logs;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Reloads the entity that a lock's key names, if an open-in-view session has read it before the
 * lock and its row has changed since. The locked method would otherwise overwrite that change.
 *
 * <p>Other entities are left alone. A refresh replaces an entity's collections, so the caller's
 * references to them go dead, and a loop that locks each row would reload them all each time.
 *
 * <p>It calls Hibernate by reflection, because the signatures differ between its versions, and
 * between {@code javax.persistence} and {@code jakarta.persistence}.
 */
public final class OpenSessions {
  private static final @Nullable OpenSessions INSTANCE = createIfHibernateIsPresent();

  private final Class<?> sessionType;
  private final Method getEntityManager;
  private final Method getDelegate;
  private final Method getPersistenceContext;
  private final Method isDirty;
  private final Method refresh;
  private final Method detach;
  private final Method getEntries;
  private final Method getId;
  private final Method getLoadedState;
  private final Method getPersister;
  private final Method isVersioned;
  private final Method getDatabaseSnapshot;
  private final Method findModified;

  private OpenSessions() throws ReflectiveOperationException {
    ClassLoader loader = OpenSessions.class.getClassLoader();
    sessionType = ClassUtils.forName("org.hibernate.engine.spi.SessionImplementor", loader);
    getEntityManager =
        ClassUtils.forName("org.springframework.orm.jpa.EntityManagerHolder", loader)
            .getMethod("getEntityManager");
    Class<?> manager = getEntityManager.getReturnType();
    getDelegate = manager.getMethod("getDelegate");
    refresh = manager.getMethod("refresh", Object.class);
    detach = manager.getMethod("detach", Object.class);
    isDirty = sessionType.getMethod("isDirty");
    getPersistenceContext = sessionType.getMethod("getPersistenceContextInternal");
    getEntries = getPersistenceContext.getReturnType().getMethod("reentrantSafeEntityEntries");
    Class<?> entry = ClassUtils.forName("org.hibernate.engine.spi.EntityEntry", loader);
    getId = entry.getMethod("getId");
    getLoadedState = entry.getMethod("getLoadedState");
    getPersister = entry.getMethod("getPersister");
    Class<?> persister = getPersister.getReturnType();
    Class<?> contract =
        ClassUtils.forName("org.hibernate.engine.spi.SharedSessionContractImplementor", loader);
    isVersioned = persister.getMethod("isVersioned");
    getDatabaseSnapshot =
        persister.getMethod("getDatabaseSnapshot", getId.getReturnType(), contract);
    findModified =
        persister.getMethod("findModified", Object[].class, Object[].class, Object.class, contract);
  }

  private static @Nullable OpenSessions createIfHibernateIsPresent() {
    try {
      return new OpenSessions();
    } catch (ClassNotFoundException | LinkageError absent) {
      return null;
    } catch (ReflectiveOperationException e) {
      warn(e);
      return null;
    }
  }

  /** Reloads the key's outdated entities in this thread's sessions, outside transactions. */
  public static void refreshEntityOf(@Nullable String key) {
    if (key == null
        || INSTANCE == null
        || TransactionSynchronizationManager.isActualTransactionActive()) {
      return;
    }
    for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
      try {
        Object session = INSTANCE.sessionOf(resource);
        if (session != null) {
          INSTANCE.refreshIfOutdated(session, key);
        }
      } catch (ReflectiveOperationException e) {
        // The method may not need this entity, so let it run.
        warn(e);
      }
    }
  }

  private static void warn(ReflectiveOperationException failure) {
    Logs.of(Leased.class).warn("Cannot reload an entity that was read before its lock", failure);
  }

  private @Nullable Object sessionOf(Object resource) throws ReflectiveOperationException {
    if (!getEntityManager.getDeclaringClass().isInstance(resource)) {
      return null;
    }
    Object session = getDelegate.invoke(getEntityManager.invoke(resource));
    return sessionType.isInstance(session) ? session : null;
  }

  private void refreshIfOutdated(Object session, String key) throws ReflectiveOperationException {
    for (Map.Entry<?, ?> entry : entriesNamedBy(session, key)) {
      // A refresh would discard changes that the caller has not flushed yet.
      if (isOutdated(session, entry.getKey(), entry.getValue())
          && !(Boolean) isDirty.invoke(session)) {
        refreshOrDetach(session, entry.getKey());
      }
    }
  }

  /**
   * Returns the entities whose ID is the key. Without any, returns the one entity that the key
   * names in another way. If several match, the key names a group, which could cost many queries.
   */
  private List<Map.Entry<?, ?>> entriesNamedBy(Object session, String key)
      throws ReflectiveOperationException {
    var entries = (Map.Entry<?, ?>[]) getEntries.invoke(getPersistenceContext.invoke(session));
    List<Map.Entry<?, ?>> byId = new ArrayList<>();
    List<Map.Entry<?, ?>> byName = new ArrayList<>();
    for (Map.Entry<?, ?> entry : entries) {
      String id = String.valueOf(getId.invoke(entry.getValue()));
      if (key.equals(id)) {
        byId.add(entry);
      } else if (endsWithId(key, id) || hasNaturalKey(entry.getValue(), key)) {
        byName.add(entry);
      }
    }
    return byId.isEmpty() && byName.size() == 1 ? byName : byId;
  }

  /** Recognizes a key such as {@code product-7}. */
  private static boolean endsWithId(String key, String id) {
    return key.endsWith(id) && !Character.isDigit(key.charAt(key.length() - id.length() - 1));
  }

  private boolean hasNaturalKey(Object entry, String key) throws ReflectiveOperationException {
    return getLoadedState.invoke(entry) instanceof Object[] fields
        && Arrays.stream(fields)
            .filter(field -> field instanceof String || field instanceof UUID)
            .anyMatch(field -> key.equals(field.toString()));
  }

  private boolean isOutdated(Object session, Object entity, Object entry)
      throws ReflectiveOperationException {
    Object persister = getPersister.invoke(entry);
    Object loaded = getLoadedState.invoke(entry);
    // A version makes the old entity fail at the commit, and the caller may rely on that.
    if (loaded == null || (Boolean) isVersioned.invoke(persister)) {
      return false;
    }
    Object row = getDatabaseSnapshot.invoke(persister, getId.invoke(entry), session);
    return row == null || findModified.invoke(persister, row, loaded, entity, session) != null;
  }

  private void refreshOrDetach(Object session, Object entity) throws ReflectiveOperationException {
    try {
      refresh.invoke(session, entity);
    } catch (InvocationTargetException e) {
      Throwable cause = e.getTargetException();
      if (!cause.getClass().getName().endsWith(".persistence.EntityNotFoundException")) {
        throw e;
      }
      detach.invoke(session, entity);
    }
  }
}
