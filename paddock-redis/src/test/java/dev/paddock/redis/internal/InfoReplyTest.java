/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class InfoReplyTest {
  @Test
  void parse_severalSections_returnsOnlyTheFields() {
    String reply =
        "# Server: 1\r\nredis_version:7.2.4\r\nconfig_file:\r\n\r\n"
            + "# Replication\nslave0:ip=::1,port=6380\nno field\nrole:master";

    assertThat(InfoReply.parse(reply))
        .isEqualTo(
            Map.of(
                "redis_version", "7.2.4",
                "config_file", "",
                "slave0", "ip=::1,port=6380",
                "role", "master"));
  }
}
