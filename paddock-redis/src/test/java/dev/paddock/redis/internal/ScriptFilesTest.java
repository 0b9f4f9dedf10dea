/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class ScriptFilesTest {
  @Test
  void prepare_includeLine_isReplacedWithTheFileAndItsOwnIncludes() {
    assertThat(ScriptFiles.prepare("local before\n--#include rules.lua\nlocal after\n"))
        .containsSubsequence(
            "local before\n", "local HEADER_LENGTH", "function parse_number(", "local after\n")
        .doesNotContain("#include");
  }

  @Test
  void prepare_includeOfMissingFile_failsAndNamesTheFile() {
    assertThatThrownBy(() -> ScriptFiles.prepare("--#include absent.lua\n"))
        .hasMessage("script absent.lua is missing from the jar");
  }

  @Test
  void prepare_commentLines_areEmptiedExceptForTheTitle() {
    assertThat(ScriptFiles.prepare("-- FILL: Stores.\n--\n  -- Why.\nreturn '--'\n"))
        .isEqualTo("-- FILL: Stores.\n\n\nreturn '--'\n");
  }

  @Test
  void headerFieldReference_isReplacedByAOneBasedLuaIndexOrAZeroBasedRedisOffset() {
    assertThat(ScriptFiles.inlineFieldPositions("NOTE.first, NOTE.last, NOTED_AT.offset"))
        .isEqualTo("217, 232, '199'");
  }

  @Test
  void textThatOnlyResemblesAHeaderFieldReference_isLeftUnchanged() {
    String source = ". NO_EPOCH.first .. EPOCH.firsts .. record.last .. NOTE.";

    assertThat(ScriptFiles.inlineFieldPositions(source)).isEqualTo(source);
  }
}
