/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.process;

import dev.paddock.testkit.internal.ChildJvm;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;

/** Runs a main class of this program in another JVM. */
public final class ChildProcesses {
  private static final List<String> JVM_OPTIONS =
      List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

  private ChildProcesses() {}

  /**
   * Starts a child JVM.
   *
   * @param name the process's name in messages, such as {@code "process 3"}
   * @param listener receives its standard output
   * @param errors receives its standard error, unless this JVM is shutting down
   */
  public static ChildJvm start(
      String name, Class<?> mainClass, ChildJvm.Listener listener, PrintStream errors)
      throws IOException {
    ChildJvm child = ChildJvm.start(name, builder(mainClass), listener);
    // Forward stderr instead of inheriting it, or the child would keep our stderr open.
    child.forwardStderr(errors, Shutdown::isImminent);
    return child;
  }

  public static ProcessBuilder builder(Class<?> mainClass, String... arguments) {
    return ChildJvm.builder(JVM_OPTIONS, mainClass.getName(), arguments);
  }
}
