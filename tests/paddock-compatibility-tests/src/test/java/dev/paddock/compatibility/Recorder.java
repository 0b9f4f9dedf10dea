/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import dev.paddock.compatibility.Catalog.Book;
import dev.paddock.jdbc.FenceTable;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.cache.CacheManager;

/** Writes the golden files with the Paddock on the class path, which must be a released version. */
public final class Recorder {
  static final String OWNER = "a".repeat(32);
  static final String LONG_TEXT = "compressed ".repeat(500);

  /**
   * A token centuries ahead of the clock, so that only the stored counter can yield a greater one.
   */
  static final long HIGH_TOKEN = 8_000_000_000_000_000L;

  private Recorder() {}

  /** Writes the golden files to the directory that the first argument names. */
  public static void main(String[] args) throws Exception {
    Path directory = Files.createDirectories(Path.of(args[0]));
    try (Deployment deployment = new Deployment()) {
      Files.write(directory.resolve("spring-properties.txt"), PublicNames.springProperties());
      Files.write(directory.resolve("meters.txt"), PublicNames.meters(deployment.application));
      Files.write(directory.resolve("cli-options.txt"), PublicNames.cliOptions());
      Files.write(directory.resolve("report-fields.txt"), PublicNames.reportFields());
      writeFields(directory.resolve("json-fields.txt"), PublicNames.jsonFields(deployment));
    }
    try (Deployment deployment = new Deployment()) {
      writeLocks(deployment);
      writeValues(deployment.application);
      writeSpringValues(deployment.application);
      deployment.writeFenced(7, OWNER);
      deployment.application.startLoad("loading");
      RedisSnapshot.take(deployment.redis.console(), "*").save(directory.resolve("redis.json"));
      // Leave out the key that lets this server vote, which is valid only until it restarts.
      var redlock = RedisSnapshot.take(deployment.redlock.get(0).console(), "pdk:{redlock}:[cl]*");
      // Keep only those of the 1,024 counters that were used.
      redlock
          .hashes()
          .get("pdk:{redlock}:c")
          .values()
          .removeIf(token -> Long.parseLong(token) < HIGH_TOKEN);
      redlock.save(directory.resolve("redlock.json"));
      deployment.application.finishLoad("old");
    }
    Files.write(directory.resolve("fence-table.sql"), fenceTable());
    writeAdoptedNames(directory);
    writeAdoptedData(directory);
    LoadRecording.write(directory);
    TallyRecording.write(directory);
    ReceiptRecording.write(directory);
    ClaimRecording.write(directory);
    OutboxRecording.write(directory);
    Files.write(directory.resolve("change-log.lua"), changeLogScript());
  }

  /** The script as it is sent to Redis, which no public API returns. */
  private static byte[] changeLogScript() throws ReflectiveOperationException {
    Field field = Class.forName("dev.paddock.redis.ChangeLogCalls").getDeclaredField("SCRIPT");
    field.setAccessible(true);
    return (byte[]) new DirectFieldAccessor(field.get(null)).getPropertyValue("text");
  }

  /** Leaves out a field's bare name if it is also listed with its type. */
  private static void writeFields(Path file, Set<String> fields) throws IOException {
    Files.write(
        file,
        fields.stream()
            .filter(field -> fields.stream().noneMatch(typed -> typed.startsWith(field + " ")))
            .toList());
  }

  private static void writeAdoptedNames(Path directory) throws Exception {
    try (RedisServerProcess redis = RedisServerProcess.start();
        OutboxDatabase database = OutboxDatabase.empty();
        AdoptedApplication application =
            AdoptedApplication.withAllFeatures(redis.uri(), database.dataSource)) {
      Files.write(directory.resolve("adopted-meters.txt"), PublicNames.meters(application));
      writeFields(
          directory.resolve("adopted-json-fields.txt"), PublicNames.jsonFields(application));
    }
  }

  private static void writeAdoptedData(Path directory) throws IOException {
    try (RedisServerProcess redis = RedisServerProcess.start();
        AdoptedApplication application = Front.ADOPTED.start(redis.uri())) {
      application.get("blocking", "loaded", "old");
      application.get("blocking", "absent", null);
      for (String method : List.of("blocking", "withCoolDown")) {
        application.startLoad(method, "failed");
        application.failLoad();
      }
      for (String method : List.of("blocking", "sync", "future", "syncFuture")) {
        application.startLoad(method, "loading-" + method);
      }
      // Record the lease of a load that replaces an unreadable value. Its record says which value.
      redis.console().command("SET", "products::repairing", "unreadable");
      application.startLoad("blocking", "repairing");
      RedisSnapshot.take(redis.console(), "*").save(directory.resolve("adopted.json"));

      application.startLoad("withLoadLimit", "first");
      RedisSnapshot.take(redis.console(), "pdk:limit:*").save(directory.resolve("permits.json"));
    }
  }

  private static void writeValues(Application application) {
    application.get("loaded", "old");
    application.get("grüße {1}", "old");
    application.get("absent", null);
    application.put("put", "old");
    application.put("compressed", LONG_TEXT);
    application.put("stale", "old");
    application.texts.expire("stale");
    application.get("tagged", "old");
    application.get("marker lost", "old");
    application.get("outdated", "old");
    application.invalidateTag("outdated");
    application.cleared.put("key", "old");
    application.cleared.clear();
    application.jackson3.put("key", Book.titled("old"));
    application.jackson2.put("key", Book.titled("old"));
  }

  private static void writeSpringValues(Application application) {
    Catalog catalog = application.catalog;
    catalog.book("1", "old");
    catalog.book("absent", null);
    catalog.list(1, "old");
    catalog.map("eu", 2, "old");
    catalog.optional(1, "old");
    catalog.future(1, "old").join();
    catalog.shelf(1, "old");
    catalog.fields(1, "old");
    catalog.offers(1, "old");
    application
        .context
        .getBean(CacheManager.class)
        .getCache("books")
        .put("put", Book.titled("old"));
  }

  private static void writeLocks(Deployment deployment) {
    Application application = deployment.application;
    List<String> stores = List.of(deployment.redis.uri(), deployment.redlockUri);
    for (String uri : stores) {
      application.tryLock(uri, "counted");
      application.unlock();
    }
    RedisConsole redis = deployment.redis.console();
    for (Object counter : (List<?>) redis.command("KEYS", "pdk:lease:{*}")) {
      redis.command("SET", counter, HIGH_TOKEN - 1);
    }
    for (RedisServerProcess node : deployment.redlock) {
      for (Object bucket : (List<?>) node.console().command("HKEYS", "pdk:{redlock}:c")) {
        node.console().command("HSET", "pdk:{redlock}:c", bucket, HIGH_TOKEN - 1);
      }
    }
    for (String uri : stores) {
      application.tryLock(uri, "counted");
      application.unlock();
      application.tryLock(uri, "held");
    }
  }

  private static List<String> fenceTable() throws SQLException {
    FenceTable table = FenceTable.create();
    List<String> script = new ArrayList<>(List.of(table.ddl() + ";"));
    try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
        Statement statement = connection.createStatement()) {
      statement.execute(table.ddl());
      connection.setAutoCommit(false);
      table.pass(connection, "Report", 7, OWNER);
      table.raiseFloor(connection, "floor", 7);
      try (ResultSet rows = statement.executeQuery("SELECT * FROM paddock_fence")) {
        while (rows.next()) {
          script.add(
              "INSERT INTO paddock_fence VALUES ('%s', %s, '%s');"
                  .formatted(rows.getString(1), rows.getString(2), rows.getString(3)));
        }
      }
    }
    return script;
  }
}
