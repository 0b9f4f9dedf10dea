/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class QuotingTest {
  static Stream<String> names() {
    return Stream.of(
        "plans#1h", "my shop:", "it's", "$HOME", "{a,b}*", "a?b&c;d", "50%+", "a/b", "~");
  }

  @ParameterizedTest
  @MethodSource("names")
  void shellWord_pastedIntoAShell_isOneUnchangedArgument(String name) throws IOException {
    Process shell =
        new ProcessBuilder("sh", "-c", "printf '<%s>' " + Quoting.shellWord(name)).start();

    assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8))
        .isEqualTo("<" + name + ">");
  }

  @ParameterizedTest
  @MethodSource("names")
  void pathSegment_inAUrl_decodesToTheName(String name) {
    String segment = Quoting.pathSegment(name);

    assertThat(URI.create("/" + segment).getPath()).isEqualTo("/" + name);
    assertThat(Quoting.shellWord(segment)).isEqualTo(segment).doesNotContain("/");
  }

  @Test
  void shellWord_withControlCharacters_isPrintableAndCanBePasted() throws IOException {
    String name = "it's \033[31m\\n\n1\233$HOME";
    String word = Quoting.shellWord(name);
    assertThat(word).doesNotContainPattern("\\p{Cc}");

    Process shell = new ProcessBuilder("bash", "-c", "printf '<%s>' " + word).start();

    assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8))
        .isEqualTo("<" + name + ">");
  }

  @Test
  void nameWithOnlyLettersColonAndHyphen_isNeitherShellQuotedNorUrlEncoded() {
    assertThat(Quoting.shellWord("shop:user-roles")).isEqualTo("shop:user-roles");
    assertThat(Quoting.pathSegment("shop:user-roles")).isEqualTo("shop:user-roles");
  }
}
