/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RedisErrorTest {
  @ParameterizedTest
  @CsvSource({
    "KEY_DENIED, false, false, NOPERM User u has no permissions to access the 'READONLY' key",
    "COMMAND_DENIED, false, false, NOPERM User u has no permissions to run the 'del' command",
    "COMMAND_DENIED, true, false, ERR PARTIAL NOPERM no right to DEL",
    "DENIED_IN_SCRIPT, false, true, ERR UNDONE ERR ACL failure in script: No permissions",
    "DENIED_IN_SCRIPT, true, true, ERR The user executing the script can't run this command",
    "READ_ONLY, false, true, ERR Error running script: -READONLY You can't write",
    "WRITES_SUSPENDED, false, true, NOREPLICAS Not enough good replicas to write.",
    "TRY_AGAIN, false, true, TRYAGAIN Multiple keys request during rehashing of slot",
    "NO_PASSWORD, false, true, NOAUTH Authentication required.",
    "UNKNOWN_COMMAND, true, false, ERR unknown command 'UNLINK'",
    "OTHER, true, false, BUSYKEY Target key name already exists.",
    "OTHER, true, false, Connection refused"
  })
  void wrappedReply_isClassifiedByItsFirstCode(
      RedisError kind, boolean mayHaveWritten, boolean preventsClear, String reply) {
    Exception failure = new Exception("GET of jobs:LOADING failed", new Exception(reply));

    assertThat(RedisError.of(failure)).isEqualTo(kind);
    assertThat(RedisError.mayHaveWritten(reply)).isEqualTo(mayHaveWritten);
    assertThat(kind.preventsClear()).isEqualTo(preventsClear);
  }
}
