/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import java.util.NoSuchElementException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import redis.clients.jedis.exceptions.JedisException;

/** Tests which failures of KEYS or SCAN make a clear fall back to the other command. */
final class ListingRefusalTest {
  @ParameterizedTest
  @CsvSource({
    "true, NOPERM User shop has no permissions to run the 'scan' command",
    "true, ERR unknown command 'KEYS'",
    "true, unsupported command 'scan'",
    "true, Scan is not supported across multiple nodes within a cluster",
    "false, LOADING Redis is loading the dataset in memory",
    "false, BUSY Redis is busy running a script",
    "false, CLUSTERDOWN The cluster is down",
    "false, ERR max number of clients reached",
    "false, Currently not connected. Commands are rejected."
  })
  void keysOrScanError_countsAsRefusedIfDeniedOrUnsupported_butNotIfTransient(
      boolean refusal, String message) {
    Exception failure =
        new InvalidDataAccessApiUsageException("failed", new JedisException(message));

    assertThat(KeyLister.SCAN.fallbackAfter(failure) != null).isEqualTo(refusal);
  }

  @Test
  void poolExhaustionWrappedInAnApiUsageException_countsAsAnOutage_notADeniedCommand() {
    Exception failure =
        new InvalidDataAccessApiUsageException(
            "Could not get a resource from the pool",
            new JedisException(new NoSuchElementException("Timeout waiting for idle object")));

    assertThat(Outages.isOutage(failure)).isTrue();
    assertThat(KeyLister.SCAN.fallbackAfter(failure)).isNull();
  }
}
