/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import static java.util.Objects.requireNonNull;

import dev.paddock.jdbc.Outbox;
import dev.paddock.jdbc.OutboxTransaction;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxRecorder;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import dev.paddock.spring.boot.internal.context.DatabaseResources;
import dev.paddock.spring.boot.internal.context.DatabaseResources.BoundConnection;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The outbox rows of one transaction, which are delivered right after its commit.
 *
 * <p>Once the transaction has begun to evict, clear or put, the values that it caches may hold
 * uncommitted data, and other callers can read them. A rollback or a failed commit therefore evicts
 * those values. A rollback to a savepoint evicts only those cached after the savepoint. It does not
 * cancel recorded evictions, or the puts that a transaction-aware cache defers to the commit.
 */
final class OutboxRows extends UniqueSynchronization {
  private static final ThreadLocal<@Nullable OutboxRows> INNERMOST_SUSPENDED = new ThreadLocal<>();

  final TransactionStart transactionStart = new TransactionStart();
  final PutTracker puts = new PutTracker();

  boolean recordingBeforeInvocationEviction;

  /** Set while a later commit of a {@link CacheRebuild} records the method's initial clear. */
  @Nullable CacheRebuild clearingRebuild;

  private final Map<Destination, OutboxTransaction> rowsByDestination = new LinkedHashMap<>();
  private final List<PostponedRows> postponedRows = new ArrayList<>();
  private final List<Runnable> rollbackActions = new ArrayList<>();

  /** The number of rollback actions registered before each savepoint; absent means 0. */
  private final Map<Object, Integer> rollbackIndexBySavepoint = new WeakHashMap<>();

  private Map<Destination, OutboxTransaction> insertTargets = rowsByDestination;
  private final boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
  private @Nullable OutboxRows outerSuspendedRows;
  private @Nullable List<Object> resourcesAtSuspension;
  private @Nullable RuntimeException insertFailure;
  private int rowCount;

  private boolean defersInserts;

  /** Whether the commit is done. Spring still reports an active transaction in its callbacks. */
  private boolean committed;

  private boolean startingDelivery;

  /** Whether the transaction has evicted or put, so later loads may read its uncommitted data. */
  private boolean hasChangedCaches;

  /** Whether an inner transaction has committed rows while this one was suspended. */
  private boolean innerCommitSeen;

  private record PostponedRows(
      Map<Destination, OutboxTransaction> rows, Consumer<OutboxTransaction> receiver) {}

  private record Destination(Relays relays, DataSource source) {}

  private OutboxRows() {}

  /** Returns the rows of this thread's uncommitted read-write transaction, or null. */
  static @Nullable OutboxRows currentIfWritable() {
    OutboxRows rows = active();
    return rows == null ? null : rows.thisIfWritable();
  }

  /** Returns the rows of this thread's transaction, even if it is read-only or has committed. */
  static @Nullable OutboxRows active() {
    return CurrentTransaction.isActive() ? (OutboxRows) new OutboxRows().getOrRegister() : null;
  }

  static @Nullable OutboxRows currentIfDelivering() {
    OutboxRows rows = active();
    return rows != null && rows.startingDelivery ? rows : null;
  }

  /** Returns this thread's transaction and those that it has suspended, innermost first. */
  static List<OutboxRows> activeAndSuspended() {
    List<OutboxRows> open = new ArrayList<>(1);
    OutboxRows active = active();
    if (active != null) {
      open.add(active);
    }
    for (OutboxRows each = INNERMOST_SUSPENDED.get();
        each != null;
        each = each.outerSuspendedRows) {
      open.add(each);
    }
    return open;
  }

  static List<OutboxRows> boundTransactions() {
    List<OutboxRows> open = activeAndSuspended();
    open.removeIf(each -> !each.isBoundToThread());
    return open;
  }

  /**
   * Returns whether the transaction is active, or suspended with its connection still bound. Only
   * JDBC connections count, because other resources may stay bound across transactions.
   */
  private boolean isBoundToThread() {
    return resourcesAtSuspension == null
        || DatabaseResources.connections().stream()
            .map(BoundConnection::holder)
            .anyMatch(resourcesAtSuspension::contains);
  }

  /**
   * Returns the uncommitted read-write transaction that owns a bound resource, or null. The owner
   * may be suspended: its connection stays bound during an inner transaction on another database.
   */
  static @Nullable OutboxRows writableOwnerOf(@Nullable Object resource) {
    OutboxRows owner = null;
    for (OutboxRows each = INNERMOST_SUSPENDED.get();
        each != null && resource != null;
        each = each.outerSuspendedRows) {
      if (requireNonNull(each.resourcesAtSuspension).contains(resource)) {
        owner = each;
      }
    }
    return owner == null ? currentIfWritable() : owner.thisIfWritable();
  }

  static boolean hasInnerCommit() {
    OutboxRows rows = active();
    return rows != null && rows.innerCommitSeen;
  }

  private @Nullable OutboxRows thisIfWritable() {
    return readOnly || committed ? null : this;
  }

  /** Adds a row. Returns false if the connection's database is known to reject inserts. */
  boolean insert(
      Relays relays, DataSource source, Connection connection, OutboxRecorder.RowWriter row)
      throws SQLException {
    Destination destination = new Destination(relays, source);
    OutboxTransaction transaction = insertTargets.get(destination);
    if (transaction == null) {
      Outbox outbox = relays.outboxOf(connection);
      if (outbox == null) {
        return false;
      }
      transaction = outbox.on(connection).deferInserts();
      insertTargets.put(destination, transaction);
    }
    row.insert(transaction);
    if (!defersInserts) {
      transaction.flush();
    }
    rowCount++;
    return true;
  }

  static void markCachesChanged() {
    boundTransactions().forEach(rows -> rows.hasChangedCaches = true);
  }

  static void onRollback(Runnable step) {
    for (OutboxRows rows : boundTransactions()) {
      if (rows.thisIfWritable() != null
          && (rows.hasChangedCaches || OutboxCall.isInsideEvictOrPut())) {
        rows.rollbackActions.add(step);
      }
    }
  }

  @Override
  public void savepoint(Object savepoint) {
    if (!rollbackActions.isEmpty()) {
      rollbackIndexBySavepoint.put(savepoint, rollbackActions.size());
    }
  }

  @Override
  public void savepointRollback(Object savepoint) {
    runRollbackActionsFrom(
        Math.min(rollbackIndexBySavepoint.getOrDefault(savepoint, 0), rollbackActions.size()));
  }

  private void runRollbackActionsFrom(int fromIndex) {
    List<Runnable> undone = rollbackActions.subList(fromIndex, rollbackActions.size());
    undone.forEach(Runnable::run);
    undone.clear();
  }

  @Override
  public void afterCompletion(int status) {
    if (status != STATUS_COMMITTED || !OutboxCall.isInsideCall()) {
      ExpectedEvictions.clear();
    }
    // Treat STATUS_UNKNOWN as a rollback, because Spring reports it for most failed commits, for
    // example with JPA.
    if (status != STATUS_COMMITTED) {
      runRollbackActionsFrom(0);
    }
    TransactionStart.onEnd();
  }

  /**
   * Buffers rows until {@link #flushDeferredInserts}, which must be called before the commit.
   *
   * <p>Inserting late has three benefits. The rows go in as one batch. They are still recent at the
   * commit, so relays leave their delivery to the transaction. And no savepoint rollback can undo
   * an insert. On MySQL, an insert that was undone this way would block every other writer.
   */
  void deferInserts() {
    defersInserts = true;
  }

  /** Inserts the buffered rows and stops buffering. Throws on failure, to prevent the commit. */
  void flushDeferredInserts() {
    beforeCommit(false);
    defersInserts = false;
    try {
      for (OutboxTransaction transaction : rowsByDestination.values()) {
        transaction.flush();
      }
      for (PostponedRows each : postponedRows) {
        for (OutboxTransaction transaction : each.rows.values()) {
          transaction.flush();
        }
      }
    } catch (SQLException e) {
      throw preventCommit(e);
    }
  }

  /**
   * Runs {@code recording}, and holds back the rows that it adds. After the commit, those rows are
   * passed to {@code receiver} instead of being delivered.
   */
  void recordWithPostponedDelivery(Runnable recording, Consumer<OutboxTransaction> receiver) {
    insertTargets = new LinkedHashMap<>();
    postponedRows.add(new PostponedRows(insertTargets, receiver));
    try {
      recording.run();
    } finally {
      insertTargets = rowsByDestination;
    }
  }

  static void awaitDeliveriesIfNoConnectionHeld() {
    if (OutboxDeliveries.anyStarted()
        && TransactionSynchronizationManager.getResourceMap().isEmpty()
        && INNERMOST_SUSPENDED.get() == null) {
      OutboxDeliveries.await();
    }
  }

  int rowCount() {
    return rowCount;
  }

  /** Prevents the commit, even if a cache error handler swallows the returned exception. */
  RuntimeException preventCommit(SQLException cause) {
    RuntimeException error =
        new UncategorizedSQLException("Recording a cache eviction in the outbox", null, cause);
    if (insertFailure == null) {
      insertFailure = error;
    }
    return error;
  }

  @Override
  public void suspend() {
    resourcesAtSuspension =
        List.copyOf(TransactionSynchronizationManager.getResourceMap().values());
    outerSuspendedRows = INNERMOST_SUSPENDED.get();
    INNERMOST_SUSPENDED.set(this);
  }

  @Override
  public void resume() {
    resourcesAtSuspension = null;
    INNERMOST_SUSPENDED.set(outerSuspendedRows);
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    if (insertFailure != null) {
      throw insertFailure;
    }
  }

  @Override
  public void afterCommit() {
    committed = true;
    for (OutboxRows each = INNERMOST_SUSPENDED.get();
        each != null && rowCount > 0;
        each = each.outerSuspendedRows) {
      each.innerCommitSeen = true;
    }
    postponedRows.forEach(each -> each.rows.values().forEach(each.receiver));
    startingDelivery = true;
    try {
      OutboxDeliveries.start(rowsByDestination.values());
    } finally {
      startingDelivery = false;
    }
  }

  /**
   * Makes this callback deliver its evictions first. If other callbacks ran earlier, they could
   * read old values, and the evictions could remove the values that those callbacks had put.
   */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }
}
