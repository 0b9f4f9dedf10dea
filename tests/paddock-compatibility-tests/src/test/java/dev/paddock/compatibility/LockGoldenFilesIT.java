/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Format.VALUES_AND_LOCKS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.jdbc.FenceTable;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.testkit.RedisConsole;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that this version honors the recorded locks, fencing counters and fences. */
final class LockGoldenFilesIT {
  /** The owner of the recorded fences, whose token is 7. */
  private static final String OWNER = "a".repeat(32);

  private static final String OTHER_OWNER = "b".repeat(32);

  /**
   * The recorded counter. It is centuries ahead of the clock, so nothing else can yield a greater
   * token.
   */
  private static final long HIGH_TOKEN = 8_000_000_000_000_000L;

  @AutoClose private static Deployment deployment;

  private final Application application = deployment.application;

  @BeforeAll
  static void restore() {
    deployment = new Deployment();
    VALUES_AND_LOCKS.snapshot("redis.json").restore(deployment.redis.console());
    RedisSnapshot redlock = VALUES_AND_LOCKS.snapshot("redlock.json");
    deployment.redlock.forEach(node -> redlock.restore(node.console()));
  }

  @Test
  void locksOfAnOlderRelease_areStillHeld() {
    assertThat(application.tryLock(deployment.redis.uri(), "held")).isNull();
    assertThat(application.tryLock(deployment.redlockUri, "held")).isNull();
  }

  @Test
  void rememberedHolderOfAnOlderRelease_getsOneCountdownOnAnotherServer() {
    RedisConsole redis = deployment.redis.console();
    Format.REMEMBERED_HOLDERS.snapshot("redis.json").restore(redis);
    byte[] key = StoredForm.leaseKey("remembered");
    // The recorded holder is remembered for five minutes, so this TTL means that its lease is over.
    long endedMillis = Duration.ofMinutes(4).toMillis();

    redis.command("PEXPIRE", key, endedMillis);
    assertThat(application.tryLock(deployment.redis.uri(), "remembered")).isNull();
    redis.command("PEXPIRE", key, endedMillis);
    assertThat(application.tryLock(deployment.redis.uri(), "remembered")).isNotNull();
  }

  @Test
  void fencingTokens_continueAboveThoseOfAnOlderRelease() {
    for (String uri : List.of(deployment.redis.uri(), deployment.redlockUri)) {
      assertThat(application.tryLock(uri, "counted")).as(uri).asLong().isGreaterThan(HIGH_TOKEN);
    }
  }

  @Test
  void fencedKeyOfAnOlderRelease_rejectsOlderFencingTokens() {
    assertThat(deployment.writeFenced(6, OWNER).accepted()).isFalse();
    assertThat(deployment.writeFenced(7, OTHER_OWNER).accepted()).isFalse();
    assertThat(deployment.writeFenced(7, OWNER).accepted()).isTrue();
  }

  @Test
  void fenceTableOfAnOlderRelease_rejectsOlderFencingTokens() throws Exception {
    FenceTable table = FenceTable.create();
    try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
        Statement statement = connection.createStatement()) {
      statement.execute(Files.readString(VALUES_AND_LOCKS.file("fence-table.sql")));
      connection.setAutoCommit(false);
      assertThat(table.pass(connection, "Report", 6, OWNER).accepted()).isFalse();
      assertThat(table.pass(connection, "Report", 7, OTHER_OWNER).accepted()).isFalse();
      assertThat(table.pass(connection, "Report", 7, OWNER).accepted()).isTrue();
      assertThat(table.pass(connection, "floor", 7, OWNER).accepted()).isFalse();
      assertThat(table.pass(connection, "floor", 8, OWNER).accepted()).isTrue();
      assertThat(table.pass(connection, "new", 1, OWNER).accepted()).isTrue();
    }
  }
}
