/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CommandParserTest {
  private static String encode(String... words) {
    StringBuilder text = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    return text.toString();
  }

  @Test
  void commands_splitAnywhere_areFoundOnceAndNeverInsideAValue() {
    String sent =
        encode("SET", "books::1", encode("DEL", "books::1"))
            + encode("del", "books::2", "", "a\r\nb")
            + encode("PING")
            + encode("UNLINKED", "books::3")
            + encode("EXISTS", "books::4");
    byte[] bytes = sent.getBytes(ISO_8859_1);
    for (int size = 1; size <= bytes.length; size++) {
      List<String> found = new ArrayList<>();
      var parser = new CommandParser((command, arguments) -> found.add(command + " " + arguments));

      for (int at = 0; at < bytes.length; at += size) {
        parser.parse(bytes, at, Math.min(size, bytes.length - at));
      }

      assertThat(found).containsExactly("DEL [books::2, , a\r\nb]", "EXISTS [books::4]");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "SCAN 0 count 5 match books*, books*",
    "SCAN 0 MATCH lists* MATCH books*, books*",
    "SCAN 0 TYPE MATCH COUNT 5, ''",
    "SCAN 0 MATCH, ''",
    "SCAN 0, ''",
    "KEYS books*, books*",
    "KEYS *books*, *books*",
    "KEYS *, ''",
    "KEYS, ''",
    "GETDEL books::1, books::1",
    "DELEX books::1 IFEQ books::2, books::1",
    "DELEX books::1 IFNE pdk:text, books::1",
    "DELEX, ''",
    "DELIFEQ books::1 Tides, books::1",
    "EXPIRE books::1 0, books::1",
    "PEXPIRE books::1 -1 XX, books::1",
    "EXPIREAT books::1 1000000000, books::1",
    "PEXPIREAT books::1 1000000000000, books::1",
    "EXPIRE books::1 1, ''",
    "EXPIRE books::1 soon, ''",
    "EXPIRE books::1, ''",
    "EXPIREAT books::1 1000000000000, ''",
    "PEXPIREAT books::1 9000000000000, ''",
    "DEL books::1 pdk:lease, ''"
  })
  void command_namesItsKeysOrPattern_unlessItNamesLeasesAllKeysOrALaterExpiry(
      String sent, String expected) {
    List<KeyRange> ranges = new ArrayList<>();
    byte[] bytes = encode(sent.split(" ", -1)).getBytes(ISO_8859_1);

    new CommandParser((command, arguments) -> ranges.addAll(command.ranges(arguments)))
        .parse(bytes, 0, bytes.length);

    assertThat(ranges)
        .isEqualTo(
            expected.isEmpty()
                ? List.of()
                : List.of(new KeyRange(expected, expected.endsWith("*"))));
  }
}
