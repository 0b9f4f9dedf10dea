/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ScriptFilesTest {
  @Test
  void withPositions_ofAField_countsFromOneForLuaAndFromZeroForRedis() {
    assertThat(ScriptFiles.inlineFieldPositions("NOTE.first, NOTE.last, NOTED_AT.offset"))
        .isEqualTo("217, 232, '199'");
  }

  @Test
  void withPositions_ofOtherNames_changesNothing() {
    String source = ". NO_EPOCH.first .. EPOCH.firsts .. record.last .. NOTE.";

    assertThat(ScriptFiles.inlineFieldPositions(source)).isEqualTo(source);
  }
}
