/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.process;

import dev.paddock.testkit.internal.ChildJvm;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;

/** Runs a command of this program in another JVM. */
public final class Subcommands {
  private static final List<String> JVM_OPTIONS =
      List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

  private Subcommands() {}

  /**
   * Starts a subcommand in a child JVM.
   *
   * @param name the process's name in messages, such as {@code "process 3"}
   * @param listener receives its standard output
   * @param errors receives its standard error, unless this JVM is shutting down
   */
  public static ChildJvm start(
      String name, String command, ChildJvm.Listener listener, PrintStream errors)
      throws IOException {
    ChildJvm child = ChildJvm.start(name, builder(command), listener);
    // Forward stderr instead of inheriting it, or the child would keep our stderr open.
    child.forwardStderr(errors, Shutdown::isImminent);
    return child;
  }

  public static ProcessBuilder builder(String... arguments) {
    return ChildJvm.builder(JVM_OPTIONS, "dev.paddock.cli.PaddockCommand", arguments);
  }
}
