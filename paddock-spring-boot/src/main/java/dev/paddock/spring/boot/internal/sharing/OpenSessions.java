/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.sharing;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Logs;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Updates the entity that a lock's key names, if an open-in-view session has read it before the
 * lock and its row has changed since. The locked method would otherwise overwrite that change.
 *
 * <p>Plain fields are updated in place, unless the caller has changed them. Only a changed
 * association or embedded value needs a refresh. That replaces the entity's collections and
 * discards unsaved changes, so it is left out if a collection is loaded or a change is unsaved.
 * Other entities are left alone, or a loop that locks each row would read them all each time.
 *
 * <p>It calls Hibernate by reflection, because the signatures differ between its versions.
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
  private final Method getPropertyTypes;
  private final Method getPropertyValue;
  private final Method setPropertyValue;
  private final Method getFactory;
  private final Method isAssociation;
  private final Method isComponent;
  private final Method isSame;
  private final Method deepCopy;
  private final Method isInitialized;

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
    getPropertyTypes = persister.getMethod("getPropertyTypes");
    getPropertyValue = persister.getMethod("getPropertyValue", Object.class, int.class);
    setPropertyValue =
        persister.getMethod("setPropertyValue", Object.class, int.class, Object.class);
    getFactory = persister.getMethod("getFactory");
    Class<?> type = getPropertyTypes.getReturnType().getComponentType();
    isAssociation = type.getMethod("isAssociationType");
    isComponent = type.getMethod("isComponentType");
    isSame = type.getMethod("isSame", Object.class, Object.class);
    deepCopy = type.getMethod("deepCopy", Object.class, getFactory.getReturnType());
    isInitialized =
        ClassUtils.forName("org.hibernate.Hibernate", loader)
            .getMethod("isInitialized", Object.class);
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
          for (Map.Entry<?, ?> entry : INSTANCE.entriesNamedBy(session, key)) {
            INSTANCE.update(session, entry.getKey(), entry.getValue());
          }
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

  /**
   * Returns the entities whose ID is the key or its last part, and the one entity that has the key
   * in a text field. If several do, the key names a group, which could cost many queries.
   */
  private List<Map.Entry<?, ?>> entriesNamedBy(Object session, String key)
      throws ReflectiveOperationException {
    var entries = (Map.Entry<?, ?>[]) getEntries.invoke(getPersistenceContext.invoke(session));
    List<Map.Entry<?, ?>> byId = new ArrayList<>();
    List<Map.Entry<?, ?>> byName = new ArrayList<>();
    for (Map.Entry<?, ?> entry : entries) {
      String id = String.valueOf(getId.invoke(entry.getValue()));
      if (key.equals(id) || endsWithId(key, id)) {
        byId.add(entry);
      } else if (hasNaturalKey(entry.getValue(), key)) {
        byName.add(entry);
      }
    }
    if (byName.size() == 1) {
      byId.addAll(byName);
    }
    return byId;
  }

  /** Recognizes a key such as {@code product-7}. */
  private static boolean endsWithId(String key, String id) {
    return key.endsWith(id)
        && !Character.isLetterOrDigit(key.charAt(key.length() - id.length() - 1));
  }

  private boolean hasNaturalKey(Object entry, String key) throws ReflectiveOperationException {
    return getLoadedState.invoke(entry) instanceof Object[] fields
        && Arrays.stream(fields)
            .filter(field -> field instanceof String || field instanceof UUID)
            .anyMatch(field -> key.equals(field.toString()));
  }

  private void update(Object session, Object entity, Object entry)
      throws ReflectiveOperationException {
    Object persister = getPersister.invoke(entry);
    var loaded = (@Nullable Object @Nullable []) getLoadedState.invoke(entry);
    // A version makes the old entity fail at the commit, and the caller may rely on that.
    if (loaded == null || (Boolean) isVersioned.invoke(persister)) {
      return;
    }
    var row = (Object[]) getDatabaseSnapshot.invoke(persister, getId.invoke(entry), session);
    if (row == null) {
      // The entity may be new, and not yet flushed.
      if (!(Boolean) isDirty.invoke(session)) {
        detach.invoke(session, entity);
      }
      return;
    }
    var modified = (int[]) findModified.invoke(persister, row, loaded, entity, session);
    var types = (Object[]) getPropertyTypes.invoke(persister);
    boolean needsRefresh = false;
    for (int field : modified == null ? new int[0] : modified) {
      Object type = types[field];
      if ((Boolean) isAssociation.invoke(type) || (Boolean) isComponent.invoke(type)) {
        needsRefresh = true;
      } else if ((Boolean)
          isSame.invoke(type, loaded[field], getPropertyValue.invoke(persister, entity, field))) {
        setPropertyValue.invoke(persister, entity, field, row[field]);
        loaded[field] = deepCopy.invoke(type, row[field], getFactory.invoke(persister));
      }
    }
    if (needsRefresh && !hasLoadedCollection(loaded) && !(Boolean) isDirty.invoke(session)) {
      refresh.invoke(session, entity);
    }
  }

  private boolean hasLoadedCollection(@Nullable Object[] fields)
      throws ReflectiveOperationException {
    for (Object field : fields) {
      if ((field instanceof Collection || field instanceof Map)
          && (Boolean) isInitialized.invoke(null, field)) {
        return true;
      }
    }
    return false;
  }
}
