/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.tool.ExitCodes;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ArgumentsTest {
  @ParameterizedTest
  @CsvSource({
    "gr??e, java jar größe, ANSI_X3.4-1968, false",
    "gr\uFFFD\uFFFDe, java jar größe, US-ASCII, false",
    "what?, java jar what?, ANSI_X3.4-1968, true",
    "what?, /home/jürgen/java jar what?, ANSI_X3.4-1968, true",
    "größe?, java jar größe?, UTF-8, true",
    "größe, java jar größe, UTF-8, true",
  })
  void argumentCheck_failsOnlyIfTheJvmReplacedAnUndecodableCharacter(
      String arg, String typed, String encoding, boolean readable) {
    byte[] parts = (typed.replace(' ', '\0') + '\0').getBytes(UTF_8);
    assertThat(Arguments.wereDecodedCorrectly(new String[] {arg}, encoding, parts))
        .isEqualTo(readable);
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux's locales and /proc/self/cmdline")
  void nonAsciiArgument_inTheCLocale_isRejectedWithLocaleAdvice() throws Exception {
    ProcessBuilder shell =
        new ProcessBuilder(
            "sh",
            "-c",
            "exec \"$0\" -cp \"$1\" dev.paddock.cli.PaddockCommand lease show"
                + " \"$(printf 'gr\\303\\266\\303\\237e')\" --redis redis://127.0.0.1:1",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            System.getProperty("java.class.path"));
    shell.environment().put("LC_ALL", "C");
    Process process = shell.redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(said).contains("set LC_ALL=C.UTF-8");
    assertThat(process.exitValue()).isEqualTo(ExitCodes.USAGE);
  }
}
