/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LeaseNodesTest {
  @Test
  void encoded_anyName_isOnePathElementOfItsOwn() {
    assertThat(LeaseNodes.percentEncode("a-b_C9")).isEqualTo("a-b_C9");
    assertThat(LeaseNodes.percentEncode("..")).isEqualTo("%2E%2E");
    assertThat(LeaseNodes.percentEncode("a/b")).isEqualTo("a%2Fb");
    assertThat(LeaseNodes.percentEncode("%2F")).isEqualTo("%252F");
    assertThat(LeaseNodes.percentEncode("ä€")).isEqualTo("%C3%A4%E2%82%AC");
  }

  @Test
  void data_foreign_isAnOwnerOfItsOwn() {
    assertThat(LeaseNodes.parseOwner("something else")).isEqualTo("something");
    assertThat(LeaseNodes.parseOwner("x")).isEqualTo("x");
    assertThat(LeaseNodes.parseLeaseMillis("something else")).isZero();
    assertThat(LeaseNodes.parseLeaseMillis("a 5000")).isEqualTo(5000);
  }
}
