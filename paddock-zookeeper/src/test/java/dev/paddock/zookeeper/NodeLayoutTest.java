/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class NodeLayoutTest {
  @Test
  void percentEncode_anyLockName_isASinglePathElement() {
    assertThat(NodeLayout.percentEncode("a-b_C9")).isEqualTo("a-b_C9");
    assertThat(NodeLayout.percentEncode("..")).isEqualTo("%2E%2E");
    assertThat(NodeLayout.percentEncode("a/b")).isEqualTo("a%2Fb");
    assertThat(NodeLayout.percentEncode("%2F")).isEqualTo("%252F");
    assertThat(NodeLayout.percentEncode("ä€")).isEqualTo("%C3%A4%E2%82%AC");
  }

  @Test
  void parse_nodeDataInAnUnknownFormat_usesTheFirstWordAsOwner() {
    assertThat(NodeLayout.parseOwner("something else")).isEqualTo("something");
    assertThat(NodeLayout.parseOwner("x")).isEqualTo("x");
    assertThat(NodeLayout.parseLeaseMillis("something else")).isZero();
    assertThat(NodeLayout.parseLeaseMillis("a 5000")).isEqualTo(5000);
  }
}
