/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.CacheConfiguration;
import dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import dev.paddock.spring.boot.internal.context.DatabaseResources;
import dev.paddock.spring.boot.internal.context.DatabaseResources.BoundConnection;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import java.sql.Connection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Decides whether a value that the calling thread loads may be stored. The value must be committed
 * data that is no older than the load.
 *
 * <p>That holds outside a transaction, in a transaction that begins with the cacheable method
 * itself, and in a read-only transaction at READ COMMITTED. Any other transaction may read an old
 * snapshot or its own uncommitted writes, and Spring cannot tell whether it does.
 */
final class TransactionPolicy {
  private static final Map<Object, Boolean> READ_COMMITTED_BY_DATA_SOURCE =
      Collections.synchronizedMap(new WeakHashMap<>());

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
    return CurrentTransaction.isActive()
        && TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        && (changes == null || !changes.hasChangedAnything())
        && !OwnCacheEntry.loadsOnOtherThread(configuration);
  }

  private static boolean isReadCommitted() {
    Integer declared = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
    if (declared != null && declared != TransactionDefinition.ISOLATION_DEFAULT) {
      return declared == TransactionDefinition.ISOLATION_READ_COMMITTED;
    }
    List<BoundConnection> connections = DatabaseResources.connections();
    return !connections.isEmpty()
        && connections.stream().allMatch(TransactionPolicy::defaultsToReadCommitted);
  }

  private static boolean defaultsToReadCommitted(BoundConnection connection) {
    Boolean known = READ_COMMITTED_BY_DATA_SOURCE.get(connection.dataSource());
    if (known != null) {
      return known;
    }
    Integer isolation = connection.isolation();
    if (isolation == null) {
      // Remember nothing, so that the next load asks again.
      return false;
    }
    boolean readCommitted = isolation == Connection.TRANSACTION_READ_COMMITTED;
    READ_COMMITTED_BY_DATA_SOURCE.put(connection.dataSource(), readCommitted);
    return readCommitted;
  }
}
