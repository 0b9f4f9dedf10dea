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

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux's locales")
final class ArgumentsTest {
  @Test
  void nonAsciiArgument_inTheCLocale_isRejectedWithLocaleAdvice() throws Exception {
    assertThat(usageErrorInTheCLocale("gr\\303\\266\\303\\237e")).contains("set LC_ALL=C.UTF-8");
  }

  @Test
  void questionMark_inTheCLocale_reachesTheCommand() throws Exception {
    assertThat(usageErrorInTheCLocale("what?")).contains("what?").doesNotContain("LC_ALL");
  }

  /** Passes the argument through printf, so that its bytes do not depend on this JVM's locale. */
  private static String usageErrorInTheCLocale(String argument) throws Exception {
    ProcessBuilder shell =
        new ProcessBuilder(
            "sh",
            "-c",
            "exec \"$0\" -cp \"$1\" dev.paddock.cli.PaddockCommand lease release x"
                + " --redis redis://127.0.0.1:1 --owner \"$(printf \"$2\")\"",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            System.getProperty("java.class.path"),
            argument);
    shell.environment().put("LC_ALL", "C");
    Process process = shell.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).isEqualTo(ExitCodes.USAGE);
    return output;
  }
}
