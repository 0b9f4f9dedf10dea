/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.manager;

import dev.paddock.CacheConfiguration;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.transaction.CacheTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Decides whether a value that the calling thread loads may be stored. The value must be committed
 * data that is no older than the load.
 *
 * <p>That holds outside a transaction, in a transaction that begins with the cacheable method
 * itself, and in a read-only transaction at READ COMMITTED. Any other transaction may read an old
 * snapshot or its own uncommitted writes, and Spring cannot tell whether it does.
 */
final class TransactionPolicy {
  private static final boolean HAS_SPRING_JDBC =
      ClassUtils.isPresent(
          "org.springframework.jdbc.datasource.ConnectionHolder",
          TransactionPolicy.class.getClassLoader());

  private final String cacheName;
  private final CacheMethods methods;
  private final CacheWarnings warnings;

  TransactionPolicy(String cacheName, CacheMethods methods) {
    this.cacheName = cacheName;
    this.methods = methods;
    this.warnings = new CacheWarnings(cacheName);
  }

  void warnNotStored() {
    String transaction =
        Objects.toString(
            TransactionSynchronizationManager.getCurrentTransactionName(), "(unnamed)");
    warnings.warnOnce(
        transaction,
        "results of "
            + methods.describeMethods(cacheName)
            + " are not stored or protected inside transaction "
            + transaction
            + ", because they may contain uncommitted or outdated data. Make the transaction"
            + " read-only at READ COMMITTED, or set "
            + CacheOptions.bracketedPrefix(cacheName)
            + ".transaction-aware=false if it never changes this data. "
            + CacheWarnings.ADOPTION_ADVICE);
  }

  boolean mayStoreLoad() {
    if (!TransactionSynchronizationManager.isActualTransactionActive()) {
      return true;
    }
    CacheTransaction changes = CacheTransaction.current();
    if (changes != null && changes.hasChangedAnything()) {
      return false;
    }
    String name = TransactionSynchronizationManager.getCurrentTransactionName();
    if (name != null && methods.isCacheableIn(cacheName, name)) {
      return true;
    }
    return TransactionSynchronizationManager.isCurrentTransactionReadOnly() && isReadCommitted();
  }

  /**
   * Returns whether an outbox check is enough to make a loaded value safe to store. The check must
   * later confirm that the key is unchanged. This requires a read-only transaction without cache
   * writes, and a load that runs on this thread.
   */
  boolean mayStoreAfterOutboxCheck(CacheConfiguration<?, ?> configuration) {
    CacheTransaction changes = CacheTransaction.current();
    return CacheTransaction.isActive()
        && TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        && (changes == null || !changes.hasChangedAnything())
        && !OwnCacheEntry.loadsOnOtherThread(configuration);
  }

  private static boolean isReadCommitted() {
    Integer declared = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
    if (declared != null && declared != TransactionDefinition.ISOLATION_DEFAULT) {
      return declared == TransactionDefinition.ISOLATION_READ_COMMITTED;
    }
    return HAS_SPRING_JDBC && JdbcIsolation.defaultsToReadCommitted();
  }

  /** Isolates the JDBC calls, so that the outer class loads without Spring JDBC. */
  private static final class JdbcIsolation {
    private static final Map<Object, Boolean> READ_COMMITTED_BY_DATA_SOURCE =
        Collections.synchronizedMap(new WeakHashMap<>());

    private JdbcIsolation() {}

    static boolean defaultsToReadCommitted() {
      boolean found = false;
      for (Map.Entry<Object, Object> resource :
          TransactionSynchronizationManager.getResourceMap().entrySet()) {
        if (resource.getValue() instanceof ConnectionHolder holder) {
          Boolean known = READ_COMMITTED_BY_DATA_SOURCE.get(resource.getKey());
          if (known == null) {
            known = usesReadCommitted(holder);
            if (known == null) {
              return false;
            }
            READ_COMMITTED_BY_DATA_SOURCE.put(resource.getKey(), known);
          }
          if (!known) {
            return false;
          }
          found = true;
        }
      }
      return found;
    }

    private static @Nullable Boolean usesReadCommitted(ConnectionHolder holder) {
      try {
        return holder.getConnection().getTransactionIsolation()
            == Connection.TRANSACTION_READ_COMMITTED;
      } catch (SQLException | RuntimeException e) {
        // Report the level as unknown, so that the next load queries it again.
        return null;
      }
    }
  }
}
