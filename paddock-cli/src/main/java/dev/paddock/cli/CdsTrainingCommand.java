/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli;

import dev.paddock.testkit.RedisServerProcess;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Runs the doctor, lease and cache commands silently against a temporary Redis. The launcher uses
 * this run to build a class data sharing (CDS) archive, which speeds up later starts.
 */
@Command(name = "rehearse", hidden = true)
final class CdsTrainingCommand implements Callable<Integer> {
  private static final String[][] COMMANDS = {
    {"doctor"},
    {"lease", "show", "x"},
    {"lease", "list"},
    {"cache", "show", "x", "1"},
    {"cache", "invalidate", "x", "1"},
    {"cache", "invalidate", "x", "--all", "--yes"}
  };

  @Override
  public Integer call() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      for (String[] run : COMMANDS) {
        String[] args = new String[run.length + 1];
        System.arraycopy(run, 0, args, 0, run.length);
        args[run.length] = "--redis=" + server.uri();
        CommandLine command =
            PaddockCommand.commandLine()
                .setOut(new PrintWriter(Writer.nullWriter()))
                .setErr(new PrintWriter(Writer.nullWriter()));
        var _ = command.execute(args);
      }
    }
    return 0;
  }
}
