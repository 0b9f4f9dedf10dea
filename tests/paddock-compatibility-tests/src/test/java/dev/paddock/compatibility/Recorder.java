/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import dev.paddock.compatibility.Catalog.Book;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.cache.CacheManager;

/**
 * Records the values that {@link GoldenFilesIT} expects, as the Paddock on the class path stores
 * them. Run it once, on the commit that adds a {@link Format}. For a format that these values do
 * not use, first add calls that write it.
 */
public final class Recorder {
  static final String LONG_TEXT = "compressed ".repeat(500);

  private Recorder() {}

  /** Writes {@code redis.json} for the {@link Format} that the first argument names. */
  public static void main(String[] args) throws IOException {
    Path file = Format.valueOf(args[0]).file("redis.json");
    // Fails if the format has been recorded already.
    Files.createDirectory(file.getParent());
    try (RedisServerProcess redis = RedisServerProcess.start();
        Application application = new Application(redis.uri());
        JobApplication jobs = new JobApplication(redis.uri(), "host:1", "0 0 * * * *")) {
      jobs.run();
      writeValues(application);
      writeSpringValues(application);
      application.startLoad("loading");
      RedisSnapshot.take(redis.console(), "*").save(file);
      application.finishLoad("old");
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
}
