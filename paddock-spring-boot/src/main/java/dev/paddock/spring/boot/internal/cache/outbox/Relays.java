/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.runAsync;

import dev.paddock.jdbc.Outbox;
import dev.paddock.spi.Environment;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.ThreadUtils;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tables of a named outbox, and runs one relay per table to redeliver rows. The search
 * covers each data source's default schema, the configured schemas, and those that this process
 * writes to. Rows in other schemas only cause a warning, because they may belong to another
 * installation with its own Redis.
 */
final class Relays {

  private static final Log log = Logs.of(Relays.class);
  private static final long DISCOVERY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** How long one database's search may delay the next. Healthy ones are searched one at a time. */
  private static final Duration SEARCH_HEAD_START = Duration.ofSeconds(1);

  private static final int MAX_TABLES = 1_000;
  private static final int MAX_CONCURRENT_CLOSES = 16;
  private static final long CLOSE_TIMEOUT_SECONDS = 6;

  /** Builds the outbox of one table. The label is null for the first table that is opened. */
  interface OutboxOpener {
    Outbox open(DataSource source, String table, @Nullable String label);
  }

  /** The configured places to look for outbox tables. The data sources are keyed by bean name. */
  record TableSettings(Map<String, DataSource> sources, List<String> schemas, String table) {}

  /**
   * Identifies a table by a connection's metadata. Two data sources with equal locations may still
   * connect to different databases, if their other settings differ.
   */
  private record TableLocation(String url, String user, String schema) {
    TableLocation(Database database, String schema) {
      this(database.url(), database.user(), schema);
    }
  }

  private final String outboxName;
  private final TableSettings tableSettings;
  private final Environment env;
  private final OutboxOpener opener;
  private final Runnable changeLogKeepAlive;

  /** The latest search of each database. Each search begins when the one before it has ended. */
  private final Map<DataSource, CompletableFuture<?>> searches = new ConcurrentHashMap<>();

  private final Map<TableLocation, Outbox> outboxes = new ConcurrentHashMap<>();
  private final Map<List<Object>, Outbox> outboxByRelayedTable = new ConcurrentHashMap<>();
  private final Set<List<Object>> skippedTables = ConcurrentHashMap.newKeySet();
  private final Set<TableLocation> locationsRejectingInserts = ConcurrentHashMap.newKeySet();
  private final Set<TableLocation> writtenLocations = ConcurrentHashMap.newKeySet();
  private final Set<Object> warnedSubjects = ConcurrentHashMap.newKeySet();
  private final Map<DataSource, Database> databases = new ConcurrentHashMap<>();
  private volatile @Nullable Outbox firstOutbox;

  private volatile @Nullable Outbox unqualifiedTableOutbox;

  private volatile boolean closed;
  private volatile boolean replaced;
  private volatile Environment.Timer discoveryTimer = () -> {};

  Relays(
      String outboxName,
      TableSettings tableSettings,
      Environment env,
      OutboxOpener opener,
      Runnable changeLogKeepAlive) {
    this.outboxName = outboxName;
    this.tableSettings = tableSettings;
    this.env = env;
    this.opener = opener;
    this.changeLogKeepAlive = changeLogKeepAlive;
  }

  /** Starts the relays. Throws if there is no usable table. */
  void start() {
    Map<String, DataSource> targets = Database.expandRoutingDataSources(tableSettings.sources);
    if (targets.size() == 1 && tableSettings.schemas.isEmpty()) {
      firstOutbox = opener.open(targets.values().iterator().next(), tableSettings.table, null);
      unqualifiedTableOutbox = firstOutbox;
    }
    targets.forEach((label, source) -> search(label, source, targets.size() == 1));
    warnOfSchemasWithoutTable();
    if (firstOutbox == null) {
      // No table was found. Open one anyway, to get the exception that says what is missing.
      firstOutbox = opener.open(targets.values().iterator().next(), tableSettings.table, null);
    }
    scheduleDiscovery();
  }

  /**
   * Returns the outbox for a connection's table, or a fallback if that table has no relay yet.
   * Returns null if inserts are known to fail there. Never waits for table discovery.
   */
  @Nullable Outbox outboxOf(Connection connection) throws SQLException {
    String url = Database.urlOf(connection);
    List<Database> known =
        databases.values().stream().filter(each -> each.url().equals(url)).toList();
    TableLocation location =
        known.isEmpty() ? new TableLocation(url, "", "") : locateTable(connection, known);
    Outbox outbox = outboxes.get(location);
    if (outbox != null) {
      return outbox;
    }
    if (writtenLocations.size() < 2 * MAX_TABLES && writtenLocations.add(location)) {
      runInBackground(() -> onUnknownLocation(location));
    }
    if (locationsRejectingInserts.contains(location)) {
      return null;
    }
    // Prefer the unqualified table name, which inserts into the connection's own schema.
    Outbox unqualified = unqualifiedTableOutbox;
    return unqualified != null ? unqualified : requireNonNull(firstOutbox);
  }

  private static TableLocation locateTable(Connection connection, List<Database> sameUrl)
      throws SQLException {
    String user = sameUrl.size() > 1 ? Database.userOf(connection) : "";
    Database database =
        sameUrl.stream().filter(each -> each.user().equals(user)).findAny().orElse(sameUrl.get(0));
    boolean several =
        sameUrl.size() > 1
            || database.outboxSchemas().stream()
                .anyMatch(each -> !each.equals(database.defaultSchema()));
    return new TableLocation(
        database, several ? database.outboxSchemaOf(connection) : database.defaultSchema());
  }

  private void onUnknownLocation(TableLocation location) {
    // Search even the databases that are being searched, as those searches may miss the location.
    var _ = searchAll(source -> true).thenRun(() -> warnIfUrlIsUnknown(location));
  }

  private void warnIfUrlIsUnknown(TableLocation location) {
    if (databases.values().stream().noneMatch(each -> each.url().equals(location.url))) {
      warnOnce(
          location.url,
          "has written rows through a JDBC URL that none of its data sources has. If that is"
              + " another database, no relay redelivers or deletes them: list its DataSource bean"
              + " in paddock.outbox.other-data-sources.");
    }
  }

  private void scheduleDiscovery() {
    try {
      discoveryTimer =
          env.schedule(
              () ->
                  runInBackground(() -> {
                    changeLogKeepAlive.run();
                    var _ = searchAll(source -> lastSearchOf(source).isDone());
                    scheduleDiscovery();
                  }),
              DISCOVERY_INTERVAL_NANOS);
    } catch (RejectedExecutionException engineClosed) {
      // The engine is closed, and the relays have stopped with it.
    }
  }

  private void runInBackground(Runnable task) {
    try {
      if (!closed) {
        env.executor().execute(task);
      }
    } catch (RejectedExecutionException engineClosed) {
      // The engine is closed, and the relays have stopped with it.
    }
  }

  /**
   * Searches the chosen databases, and completes when those searches have ended. It runs
   * periodically, because databases may be down at startup and tenants may be added later. Each
   * search is a task of its own, so that a dead database does not hold up the others.
   */
  private CompletableFuture<?> searchAll(Predicate<DataSource> chosen) {
    Map<String, DataSource> targets = Database.expandRoutingDataSources(tableSettings.sources);
    databases.keySet().retainAll(targets.values());
    searches.keySet().retainAll(targets.values());
    List<CompletableFuture<?>> begun = new ArrayList<>();
    targets.forEach((label, source) -> {
      if (chosen.test(source)) {
        CompletableFuture<?> next =
            searchAfterPrevious(source, () -> search(label, source, targets.size() == 1));
        begun.add(next);
        ThreadUtils.awaitQuietly(next, SEARCH_HEAD_START);
      }
    });
    return CompletableFuture.allOf(begun.toArray(CompletableFuture[]::new));
  }

  private CompletableFuture<?> lastSearchOf(DataSource source) {
    return searches.getOrDefault(source, completedFuture(true));
  }

  private CompletableFuture<?> searchAfterPrevious(DataSource source, Runnable search) {
    return searches.compute(
        source,
        (same, previous) ->
            requireNonNullElse(previous, completedFuture(true))
                .handle((result, failure) -> true)
                .thenRunAsync(search, env.executor()));
  }

  /** Starts relays for those tables of one database that have none yet. */
  private void search(String label, DataSource source, boolean onlyDatabase) {
    try {
      if (!closed) {
        discoverTables(Database.inspect(label, source, tableSettings.table), onlyDatabase);
      }
    } catch (SQLException | RuntimeException e) {
      if (!databases.containsKey(source)) {
        warnOnce(label, "cannot reach " + label + " and will retry: " + e.getClass().getName());
      }
    }
  }

  private void warnOfSchemasWithoutTable() {
    for (String schema : tableSettings.schemas) {
      if (outboxes.keySet().stream().noneMatch(each -> each.schema.equalsIgnoreCase(schema))) {
        warnOnce(
            schema,
            "finds no writable table "
                + tableSettings.table
                + " in schema "
                + schema
                + " of paddock.outbox.schemas.");
      }
    }
  }

  private void discoverTables(Database database, boolean onlyDatabase) throws SQLException {
    TableLocation home = new TableLocation(database, database.defaultSchema());
    Outbox opened = firstOutbox;
    if (onlyDatabase && opened != null && outboxes.isEmpty()) {
      outboxes.put(home, opened);
      outboxByRelayedTable.put(List.of(database.dataSource(), home), opened);
    }
    databases.put(database.dataSource(), database);
    startRelayIfWritable(database, home, tableSettings.table, database.label());
    for (String schema : database.outboxSchemas()) {
      TableLocation location = new TableLocation(database, schema);
      if (location.equals(home)
          || outboxByRelayedTable.containsKey(List.of(database.dataSource(), location))) {
        continue;
      }
      String label = database.label() + "." + schema;
      // Skip a schema whose name needs quotes, because the outbox never quotes identifiers.
      String table = schema.matches("[A-Za-z_][\\w$]*") ? schema + "." + tableSettings.table : null;
      boolean listed = tableSettings.schemas.stream().anyMatch(schema::equalsIgnoreCase);
      if (table == null) {
        if (writtenLocations.contains(location)) {
          warnOnce(
              location,
              "has written rows to "
                  + label
                  + ", whose name needs quotes, so no relay redelivers or deletes them. Use one table for all tenants, with its schema in paddock.outbox.table.");
        }
      } else if (listed || writtenLocations.contains(location)) {
        startRelayIfWritable(database, location, table, label);
        if (!listed && outboxes.containsKey(location)) {
          warnOnce(
              location,
              "has started a relay for "
                  + label
                  + ". After a restart its rows have none until the next write there, unless paddock.outbox.schemas lists it.");
        }
      } else if (!warnedSubjects.contains(location)
          && !isDefaultSchema(database, schema)
          && database.hasRows(table, outboxName)) {
        warnOnce(
            location,
            "has rows in "
                + label
                + ", which this process does not relay. If they are this application's, list the schema in paddock.outbox.schemas.");
      }
    }
  }

  private boolean isDefaultSchema(Database database, String schema) {
    return databases.values().stream()
        .anyMatch(each -> each.hasSameBaseUrl(database) && each.defaultSchema().equals(schema));
  }

  /**
   * Starts a table's relay. If the table is unwritable (as on a replica) or {@link #MAX_TABLES} is
   * reached, skips the table. A skipped table is retried only after a transaction tries to use it.
   */
  private void startRelayIfWritable(
      Database database, TableLocation location, String table, String label) throws SQLException {
    boolean written = writtenLocations.contains(location);
    List<Object> id = List.of(database.dataSource(), location);
    if (outboxByRelayedTable.containsKey(id) || (skippedTables.contains(id) && !written)) {
      return;
    }
    if (outboxByRelayedTable.size() < MAX_TABLES && database.canUpdate(table)) {
      Outbox outbox = opener.open(database.dataSource(), table, firstOutbox == null ? null : label);
      outboxByRelayedTable.put(id, outbox);
      outboxes.putIfAbsent(location, outbox);
      firstOutbox = firstOutbox == null ? outbox : firstOutbox;
      if (unqualifiedTableOutbox == null && table.equals(tableSettings.table)) {
        unqualifiedTableOutbox = outbox;
      }
      return;
    }
    skippedTables.add(id);
    if (!database.canInsert(table)) {
      locationsRejectingInserts.add(location);
      if (database.outboxSchemas().isEmpty() && !database.canRead(table)) {
        warnOnce(
            List.of(location, table),
            "finds no table " + table + " in " + label + ", whose transactions get no rows.");
      }
      return;
    }
    locationsRejectingInserts.remove(location);
    if (written) {
      warnOnce(
          List.of(location),
          "has written rows to "
              + label
              + ", but cannot relay that table, so they are neither redelivered nor deleted.");
    }
  }

  private void warnOnce(Object subject, String text) {
    if (warnedSubjects.size() < 2 * MAX_TABLES && warnedSubjects.add(subject)) {
      log.warn("Outbox " + outboxName + " " + text);
    }
  }

  boolean isClosedWithoutReplacement() {
    return closed && !replaced;
  }

  /** Stops these relays because new ones replace them. Transactions can still insert rows. */
  void stopForReplacement() {
    replaced = true;
    close();
    closeAll(outboxByRelayedTable.values());
    requireNonNull(firstOutbox).close();
  }

  /**
   * Closes several outboxes at a time, so that their waits for a dead database do not add up. Those
   * that remain after the timeout are closed in the background.
   */
  static void closeAll(Collection<Outbox> outboxes) {
    List<Outbox> all = List.copyOf(outboxes);
    ExecutorService closers =
        ThreadUtils.newDaemonPool("paddock-outbox-close-", MAX_CONCURRENT_CLOSES, all.size() + 1);
    CompletableFuture<?>[] closes =
        all.stream().map(each -> runAsync(each::close, closers)).toArray(CompletableFuture[]::new);
    closers.shutdown();
    CompletableFuture.allOf(closes)
        .completeOnTimeout(null, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  void close() {
    closed = true;
    discoveryTimer.cancel();
  }
}
