/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class VersionCheckerTest {
  @ParameterizedTest
  @ValueSource(strings = {"3.3.27", "3.4.16", "3.4.23", "3.4.30", "3.5.0-rc.1", "3.5.9", "3.5.12"})
  void etcdVersionThatRevokesRenewedLeases_isReported(String version) {
    assertThat(VersionChecker.revokesRenewedLeases(version)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.4.31", "3.5.13", "3.5.100", "3.6.0", "3.10.0", "4.0.0", "", "dev"})
  void fixedOrUnknownVersion_isNotReported(String version) {
    assertThat(VersionChecker.revokesRenewedLeases(version)).isFalse();
  }
}
