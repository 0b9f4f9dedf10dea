/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.FenceOutcome;
import dev.paddock.jdbc.FencedRow;
import dev.paddock.redis.FencedWrite;
import dev.paddock.testkit.RedisServerProcess;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks that rows and keys that an older Paddock release claimed with a fencing token still reject
 * writes by earlier lock holders. One of each existed before the claim, and one did not.
 */
final class ClaimGoldenFilesIT {
  private static final FencedRow TALLY = FencedRow.in("tally").key("id").values("total").build();
  private static final String OTHER_OWNER = "a".repeat(32);

  private interface Writer {
    FenceOutcome write(String name, long token, String owner) throws SQLException;
  }

  @Test
  void rowsFencedByAnOlderRelease_rejectLowerTokensAndTheSameTokenFromAnotherOwner()
      throws Exception {
    try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
        Statement sql = connection.createStatement()) {
      sql.execute(Files.readString(Format.CLAIMS.file("rows.sql")));
      assertClaimsHold(
          (name, token, owner) -> TALLY.write(connection, token, owner, List.of(name), List.of(1)));
    }
  }

  @Test
  void redisKeysFencedByAnOlderRelease_rejectLowerTokensAndTheSameTokenFromAnotherOwner()
      throws Exception {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Application application = new Application(redis.uri())) {
      Format.CLAIMS.snapshot("keys.json").restore(redis.console());
      assertClaimsHold((name, token, owner) ->
          application.send(FencedWrite.set(name.getBytes(UTF_8), new byte[1], null, token, owner)));
    }
  }

  private static void assertClaimsHold(Writer writer) throws Exception {
    List<String> claimant = Files.readAllLines(Format.CLAIMS.file("claimant.txt"));
    long token = Long.parseLong(claimant.get(0));
    for (String name : List.of("existing", "missing")) {
      assertThat(writer.write(name, token - 1, OTHER_OWNER).accepted()).isFalse();
      assertThat(writer.write(name, token, OTHER_OWNER).accepted()).isFalse();
      assertThat(writer.write(name, token, claimant.get(1)).accepted()).isTrue();
      assertThat(writer.write(name, token + 1, OTHER_OWNER).accepted()).isTrue();
    }
  }
}
