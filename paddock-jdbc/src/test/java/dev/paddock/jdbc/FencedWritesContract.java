/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.paddock.FenceOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of fenced writes that every supported database must pass. */
abstract class FencedWritesContract {
  private static final String ID_A = "a".repeat(32);
  private static final String ID_B = "b".repeat(32);

  private final FencedRow board =
      FencedRow.in("board").key("region", "day").values("posts", "note").build();
  private final FenceTable fences = FenceTable.create();
  private Connection first;
  private Connection second;

  /** Opens a new connection to the database that the subclass has started. */
  abstract Connection connect() throws SQLException;

  /** Whether a transaction that finds no row blocks other transactions from inserting that row. */
  boolean locksGaps() {
    return false;
  }

  @BeforeEach
  void makeTables() throws SQLException {
    first = connect();
    second = connect();
    try (Statement statement = first.createStatement()) {
      statement.execute("DROP TABLE IF EXISTS board");
      statement.execute("DROP TABLE IF EXISTS paddock_fence");
      statement.execute(
          "CREATE TABLE board (region VARCHAR(20) NOT NULL, day INTEGER NOT NULL, posts VARCHAR(200),"
              + " note VARCHAR(200), fence BIGINT, fence_owner CHAR(32), PRIMARY KEY (region, day))");
      statement.execute(fences.ddl());
    }
  }

  @AfterEach
  void disconnect() throws SQLException {
    first.close();
    second.close();
  }

  private FenceOutcome write(Connection by, long token, String id, String posts)
      throws SQLException {
    return board.write(by, token, id, List.of("eu", 1), Arrays.asList(posts, null));
  }

  private @Nullable String posts() throws SQLException {
    try (Statement statement = first.createStatement();
        ResultSet row =
            statement.executeQuery("SELECT posts FROM board WHERE region = 'eu' AND day = 1")) {
      return row.next() ? row.getString(1) : null;
    }
  }

  private FenceOutcome claim(Connection by, long token, String id) throws SQLException {
    Lease lease =
        (Lease)
            Proxy.newProxyInstance(
                Lease.class.getClassLoader(),
                new Class<?>[] {Lease.class},
                (proxy, method, args) -> method.getName().equals("fencingToken") ? token : id);
    return board.claim(by, lease, List.of("eu", 1));
  }

  @ParameterizedTest
  @CsvSource({"true,old", "false,old", "true,", "false,"})
  void recordingATokenWithoutWriting_keepsTheRowsValuesAndRejectsOlderTokens(
      boolean autoCommit, @Nullable String before) throws SQLException {
    if (before != null) {
      write(second, 33, ID_A, before);
    }
    first.setAutoCommit(autoCommit);
    assertThat(claim(first, 34, ID_B)).isEqualTo(new FenceOutcome.Accepted(34));
    assertThat(claim(first, 34, ID_B)).isEqualTo(new FenceOutcome.Accepted(34));
    first.setAutoCommit(true);

    second.setAutoCommit(autoCommit);
    assertThat(claim(second, 33, ID_A)).isEqualTo(new FenceOutcome.Rejected(33, 34));
    assertThat(write(second, 33, ID_A, "stale")).isEqualTo(new FenceOutcome.Rejected(33, 34));
    second.setAutoCommit(true);
    assertThat(posts()).isEqualTo(before);
    assertThat(write(first, 34, ID_B, "new").accepted()).isTrue();
    assertThat(posts()).isEqualTo("new");
  }

  @Test
  void recordingATokenForAMissingRow_insertsARowThatIsUncommittedAndCanBeRolledBack()
      throws SQLException {
    first.setAutoCommit(false);
    claim(first, 34, ID_B);
    assertThat(rows(first, "board")).isOne();
    assertThat(rows(second, "board")).isZero();
    first.rollback();
    assertThat(rows(first, "board")).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void recordingATokenForAMissingRow_withANotNullColumn_failsSuggestingAFenceTable(
      boolean autoCommit) throws SQLException {
    try (Statement statement = first.createStatement()) {
      statement.execute("ALTER TABLE board DROP COLUMN posts");
      statement.execute("ALTER TABLE board ADD posts VARCHAR(200) NOT NULL");
    }
    first.setAutoCommit(autoCommit);
    assertThatThrownBy(() -> claim(first, 33, ID_A))
        .isInstanceOf(SQLException.class)
        .hasMessageContainingAll("[eu, 1] of board", "no default", "FenceTable");
    assertThat(rows(first, "board")).isZero();

    write(first, 33, ID_A, "x");
    assertThat(claim(first, 34, ID_B).accepted()).isTrue();
    assertThat(write(first, 33, ID_A, "stale").accepted()).isFalse();
    assertThat(posts()).isEqualTo("x");
  }

  static long rows(Connection connection, String from) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet count = statement.executeQuery("SELECT COUNT(*) FROM " + from)) {
      count.next();
      return count.getLong(1);
    }
  }

  @Test
  void write_noSuchRow_insertsIt() throws SQLException {
    assertThat(write(first, 33, ID_A, "x")).isEqualTo(new FenceOutcome.Accepted(33));
    assertThat(posts()).isEqualTo("x");
  }

  @Test
  void write_existingRowWithoutAToken_isUpdated() throws SQLException {
    try (Statement statement = first.createStatement()) {
      statement.execute("INSERT INTO board (region, day, posts) VALUES ('eu', 1, 'old')");
    }
    assertThat(write(first, 1, ID_A, "x").accepted()).isTrue();
    assertThat(posts()).isEqualTo("x");
  }

  @Test
  void write_greaterToken_isAccepted() throws SQLException {
    write(first, 33, ID_A, "x");
    assertThat(write(second, 34, ID_B, "y")).isEqualTo(new FenceOutcome.Accepted(34));
    assertThat(posts()).isEqualTo("y");
  }

  @Test
  void write_smallerToken_changesNothingAndReportsBothTokens() throws SQLException {
    write(first, 34, ID_B, "y");
    assertThat(write(second, 33, ID_A, "x")).isEqualTo(new FenceOutcome.Rejected(33, 34));
    assertThat(posts()).isEqualTo("y");
  }

  @Test
  void write_sameLeaseAgain_isAccepted() throws SQLException {
    write(first, 33, ID_A, "x");
    assertThat(write(first, 33, ID_A, "z").accepted()).isTrue();
    assertThat(posts()).isEqualTo("z");
  }

  @Test
  void write_sameLeaseSameValues_isAccepted() throws SQLException {
    write(first, 33, ID_A, "x");
    assertThat(write(first, 33, ID_A, "x").accepted()).isTrue();
  }

  @Test
  void write_sameTokenOfAnotherLease_isRejected() throws SQLException {
    write(first, 33, ID_A, "x");
    assertThat(write(first, 33, ID_B, "y")).isEqualTo(new FenceOutcome.Rejected(33, 33));
    assertThat(posts()).isEqualTo("x");
  }

  @Test
  void write_tokensNearLongMaxValue_keepFullPrecision() throws SQLException {
    write(first, Long.MAX_VALUE - 1, ID_A, "x");
    assertThat(write(first, Long.MAX_VALUE - 2, ID_B, "y"))
        .isEqualTo(new FenceOutcome.Rejected(Long.MAX_VALUE - 2, Long.MAX_VALUE - 1));
    assertThat(write(first, Long.MAX_VALUE, ID_B, "y").accepted()).isTrue();
  }

  @Test
  void write_rowInsertedConcurrentlyWithAGreaterToken_isRejected() throws Exception {
    first.setAutoCommit(false);
    second.setAutoCommit(false);
    write(first, 34, ID_B, "y");
    CountDownLatch begun = new CountDownLatch(1);
    CompletableFuture<FenceOutcome> stale = new CompletableFuture<>();
    Thread other =
        new Thread(() -> {
          begun.countDown();
          try {
            FenceOutcome outcome = write(second, 33, ID_A, "x");
            // The transaction must still be usable.
            try (Statement statement = second.createStatement()) {
              statement.execute("INSERT INTO board (region, day) VALUES ('us', 2)");
            }
            second.commit();
            stale.complete(outcome);
          } catch (SQLException | RuntimeException e) {
            stale.completeExceptionally(e);
          }
        });
    other.start();
    begun.await();
    first.commit();
    first.setAutoCommit(true);

    assertThat(stale.get()).isEqualTo(new FenceOutcome.Rejected(33, 34));
    assertThat(posts()).isEqualTo("y");
  }

  @ParameterizedTest
  @CsvSource({
    "SELECT,101,true,true",
    "SELECT,101,true,false",
    "SELECT,99,false,true",
    "SELECT,99,false,false",
    "INSERT,101,true,true",
    "INSERT,101,true,false",
    "INSERT,99,false,true",
    "INSERT,99,false,false"
  })
  void write_anotherWriterInsertsTheRowMidway_keepsTheValueWithTheGreaterToken(
      String before, long token, boolean accepted, boolean autoCommit) throws SQLException {
    assumeFalse(
        locksGaps() && !autoCommit, "nobody can insert the row between the statements there");
    first.setAutoCommit(autoCommit);
    Connection interrupted = beforeThe(before, first, () -> write(second, 100, ID_B, "by 100"));

    FenceOutcome outcome = write(interrupted, token, ID_A, "by " + token);
    if (!autoCommit) {
      first.commit();
    }

    assertThat(outcome)
        .isEqualTo(
            accepted ? new FenceOutcome.Accepted(token) : new FenceOutcome.Rejected(token, 100));
    assertThat(posts()).isEqualTo(accepted ? "by " + token : "by 100");
    first.setAutoCommit(true);
  }

  @Test
  void write_racingWithAWriteOfTheSameLease_isAccepted() throws SQLException {
    Connection interrupted = beforeThe("SELECT", first, () -> write(second, 100, ID_A, "first"));

    assertThat(write(interrupted, 100, ID_A, "second").accepted()).isTrue();
    assertThat(posts()).isEqualTo("second");
  }

  /** An action that simulates a concurrent transaction. */
  @FunctionalInterface
  private interface Meanwhile {
    Object run() throws SQLException;
  }

  /** Wraps the connection to run an action just before its first statement of the given kind. */
  private static Connection beforeThe(String kind, Connection real, Meanwhile meanwhile) {
    boolean[] done = new boolean[1];
    return (Connection)
        Proxy.newProxyInstance(
            Connection.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, args) -> {
              if (method.getName().equals("prepareStatement")
                  && String.valueOf(args[0]).startsWith(kind)
                  && !done[0]) {
                done[0] = true;
                meanwhile.run();
              }
              try {
                return method.invoke(real, args);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  @Test
  void concurrentWrites_greatestTokenWins() throws Exception {
    List<Thread> threads = new ArrayList<>();
    List<CompletableFuture<Void>> ends = new ArrayList<>();
    for (int worker = 0; worker < 4; worker++) {
      int number = worker;
      CompletableFuture<Void> end = new CompletableFuture<>();
      ends.add(end);
      Thread thread =
          new Thread(() -> {
            try (Connection own = connect()) {
              for (int i = 0; i < 25; i++) {
                long token = i * 4L + number + 1;
                write(own, token, ID_A, "t" + token);
              }
              end.complete(null);
            } catch (SQLException | RuntimeException e) {
              end.completeExceptionally(e);
            }
          });
      threads.add(thread);
      thread.start();
    }
    for (CompletableFuture<Void> end : ends) {
      end.get();
    }
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(posts()).isEqualTo("t100");
  }

  @Test
  void write_valuesMissing_isRefusedBeforeAnythingIsSent() {
    assertThatThrownBy(() -> board.write(first, 1, ID_A, List.of("eu"), List.of("x", "y")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("[region, day]")
        .hasMessageContaining("1 values");
    assertThatThrownBy(() -> board.write(first, 1, ID_A, List.of("eu", 1), List.of("x")))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> write(first, 0, ID_A, "x"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("is 0");
  }

  @Test
  void write_violatingACheckConstraint_throwsSqlExceptionAndStoresNothing() throws SQLException {
    try (Statement statement = first.createStatement()) {
      statement.execute("ALTER TABLE board ADD CONSTRAINT short_posts CHECK (posts <> 'bad')");
    }
    assertThatThrownBy(() -> write(first, 1, ID_A, "bad")).isInstanceOf(SQLException.class);
    assertThat(posts()).isNull();
  }

  @Test
  void write_keyMatchesSeveralRows_throwsWithTheRowCount() throws SQLException {
    FencedRow loose = FencedRow.in("board").key("region").values("posts").build();
    try (Statement statement = first.createStatement()) {
      statement.execute("INSERT INTO board (region, day) VALUES ('eu', 1)");
      statement.execute("INSERT INTO board (region, day) VALUES ('eu', 2)");
    }
    first.setAutoCommit(false);
    assertThatThrownBy(() -> loose.write(first, 1, ID_A, List.of("eu"), List.of("x")))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("2 rows");
    first.rollback();
  }

  @Test
  void fenceTable_afterAGreaterTokenIsCommitted_rejectsATransactionWithASmallerToken()
      throws SQLException {
    first.setAutoCommit(false);
    second.setAutoCommit(false);
    assertThat(fences.pass(second, "board", 34, ID_B).accepted()).isTrue();
    second.commit();

    assertThat(fences.pass(first, "board", 33, ID_A)).isEqualTo(new FenceOutcome.Rejected(33, 34));
    first.rollback();
  }

  @Test
  void fenceTable_laterHolderUncommitted_staleTransactionWaitsAndIsRejected() throws Exception {
    first.setAutoCommit(false);
    second.setAutoCommit(false);
    fences.pass(first, "board", 1, ID_A);
    first.commit();
    fences.pass(first, "board", 34, ID_B);
    CompletableFuture<FenceOutcome> stale = new CompletableFuture<>();
    Thread other =
        new Thread(() -> {
          try {
            stale.complete(fences.pass(second, "board", 33, ID_A));
            second.rollback();
          } catch (SQLException | RuntimeException e) {
            stale.completeExceptionally(e);
          }
        });
    other.start();
    first.commit();

    assertThat(stale.get()).isEqualTo(new FenceOutcome.Rejected(33, 34));
    other.join();
  }

  @Test
  void fenceTable_rolledBackTransaction_doesNotRecordItsToken() throws SQLException {
    first.setAutoCommit(false);
    assertThat(fences.pass(first, "board", 34, ID_B).accepted()).isTrue();
    first.rollback();
    assertThat(fences.pass(first, "board", 33, ID_A).accepted()).isTrue();
    first.commit();
  }

  @Test
  void fenceTable_autoCommit_isRefusedWithTheReason() {
    assertThatThrownBy(() -> fences.pass(first, "board", 33, ID_A))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("setAutoCommit(false)");
  }

  @Test
  void fenceTable_nameTooLong_isRefusedWithTheLimit() throws SQLException {
    first.setAutoCommit(false);
    assertThat(fences.pass(first, "é".repeat(200), 33, ID_A).accepted()).isTrue();
    assertThatThrownBy(() -> fences.pass(first, "é".repeat(201), 34, ID_B))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("200 characters", "has 201")
        .hasMessageNotContaining("é".repeat(41));
  }

  @Test
  void raiseFloor_rejectsTokensUpToThatValue_andIgnoresALaterLowerValue() throws SQLException {
    first.setAutoCommit(false);
    fences.raiseFloor(first, "board", 50);
    fences.raiseFloor(first, "board", 40);
    first.commit();

    assertThat(fences.pass(first, "board", 50, ID_A)).isEqualTo(new FenceOutcome.Rejected(50, 50));
    assertThat(fences.pass(first, "board", 51, ID_A).accepted()).isTrue();
    first.commit();
  }

  @Test
  void raiseFloor_toTheLastAcceptedToken_rejectsFurtherWritesWithThatToken() throws SQLException {
    first.setAutoCommit(false);
    assertThat(fences.pass(first, "board", 50, ID_A).accepted()).isTrue();
    fences.raiseFloor(first, "board", 49);
    assertThat(fences.pass(first, "board", 50, ID_A).accepted()).isTrue();
    fences.raiseFloor(first, "board", 50);
    first.commit();

    assertThat(fences.pass(first, "board", 50, ID_A)).isEqualTo(new FenceOutcome.Rejected(50, 50));
    first.commit();
  }

  @Test
  void write_nullKey_isRejected() {
    assertThatThrownBy(
            () -> board.write(first, 1, ID_A, Arrays.asList("eu", null), List.of("x", "y")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("day");
  }

  @Test
  void fenceTable_namesDifferingInCaseAccentOrTrailingSpace_trackTokensSeparately()
      throws SQLException {
    first.setAutoCommit(false);
    long token = 100;
    for (String name : List.of("cafe", "Cafe", "café", "cafe ", "😀", "😁")) {
      assertThat(fences.pass(first, name, token--, ID_A).accepted()).as(name).isTrue();
    }
    first.commit();
  }

  @Test
  void write_inATransaction_changesValuesOnlyIfAccepted() throws SQLException {
    first.setAutoCommit(false);
    assertThat(write(first, 5, ID_A, "inserted").accepted()).isTrue();
    assertThat(write(first, 6, ID_B, "updated").accepted()).isTrue();
    assertThat(write(first, 6, ID_B, "again").accepted()).isTrue();
    assertThat(write(first, 6, ID_A, "other owner").accepted()).isFalse();
    assertThat(write(first, 5, ID_A, "stale").accepted()).isFalse();
    assertThat(posts()).isEqualTo("again");
    first.commit();
  }

  @Test
  void write_collidingOnAnotherUniqueIndex_failsAndKeepsThatRow() throws SQLException {
    try (Statement statement = first.createStatement()) {
      statement.execute("CREATE UNIQUE INDEX one_note ON board (note)");
    }
    first.setAutoCommit(false);
    board.write(first, 1, ID_A, List.of("eu", 1), List.of("kept", "note"));
    assertThatThrownBy(() -> board.write(first, 2, ID_B, List.of("us", 1), List.of("x", "note")))
        .isInstanceOf(SQLException.class);
    assertThat(posts()).isEqualTo("kept");
    first.commit();
  }

  @Test
  void raiseFloor_forALockStoreMigration_rejectsOldRedisTokensAndAcceptsTheNewStoresTokens()
      throws SQLException {
    long redisToken = 1_800_000_000_000_000L;
    first.setAutoCommit(false);
    fences.pass(first, "board", redisToken, ID_A);
    fences.raiseFloor(first, "board", LeaseLock.tokenFloor(1));
    assertThat(fences.pass(first, "board", redisToken + 1_000_000, ID_A).accepted()).isFalse();
    assertThat(fences.pass(first, "board", LeaseLock.tokenFloor(1) + 2, ID_B).accepted()).isTrue();
    first.commit();
  }

  @Test
  void fencedWrites_passDruidsSqlFilter() throws SQLException {
    try (var pool = DruidWall.around(first, this::connect);
        Connection filtered = pool.getConnection()) {
      assertThat(write(filtered, 33, ID_A, "old").accepted()).isTrue();
      filtered.setAutoCommit(false);
      assertThat(claim(filtered, 34, ID_B).accepted()).isTrue();
      assertThat(write(filtered, 34, ID_B, "new").accepted()).isTrue();
      assertThat(write(filtered, 33, ID_A, "stale").accepted()).isFalse();
      assertThat(fences.pass(filtered, "board", 34, ID_B).accepted()).isTrue();
      fences.raiseFloor(filtered, "board", 34);
      assertThat(fences.pass(filtered, "board", 34, ID_B).accepted()).isFalse();
      filtered.commit();
    }
    assertThat(posts()).isEqualTo("new");
  }
}
