/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli;

import dev.paddock.cli.advise.AdviseCommand;
import dev.paddock.cli.cache.CacheCommand;
import dev.paddock.cli.common.Logging;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.common.Quoting;
import dev.paddock.cli.demo.DemoCommand;
import dev.paddock.cli.doctor.DoctorCommand;
import dev.paddock.cli.lab.LabCommand;
import dev.paddock.cli.lease.LeaseCommand;
import dev.paddock.cli.tool.CompletionCommand;
import dev.paddock.cli.tool.ExitCodes;
import java.io.PrintWriter;
import java.util.Arrays;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The entry point of the {@code paddock} command line. */
@Command(
    name = "paddock",
    description = "Paddock: a stampede-proof cache and distributed locks for Java on Redis.",
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    subcommands = {
      AdviseCommand.class,
      DemoCommand.class,
      DoctorCommand.class,
      LeaseCommand.class,
      CacheCommand.class,
      CompletionCommand.class,
      LabCommand.class,
      CdsTrainingCommand.class,
      CommandLine.HelpCommand.class
    })
public final class PaddockCommand implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  public static void main(String[] args) {
    Logging.configure();
    // The JVM replaces each byte that it cannot decode with U+FFFD, so a command would act on the
    // wrong key. The C locale, which is common in cron jobs and containers, decodes only ASCII.
    if (Arrays.stream(args).anyMatch(arg -> arg.contains("\uFFFD"))) {
      System.err.println(
          "The arguments contain characters that Java can't read in this locale: set"
              + " LC_ALL=C.UTF-8, or another UTF-8 locale (locale -a lists them)");
      System.exit(ExitCodes.USAGE);
    }
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    return new CommandLine(new PaddockCommand())
        .setUsageHelpAutoWidth(false)
        .setUsageHelpWidth(100)
        // Do not treat @name as an argument file, because keys and names may begin with @.
        .setExpandAtFiles(false)
        .setExecutionExceptionHandler(PaddockCommand::handleInternalError)
        .setParameterExceptionHandler(PaddockCommand::handleUsageError);
  }

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "missing command: demo, lab, advise, doctor, lease, cache, completion or help");
  }

  /**
   * Reports an unexpected exception. The doctor, lease and cache commands cannot use picocli's
   * default exit code of 1, because they use that code for normal results such as "not found".
   */
  private static int handleInternalError(Exception e, CommandLine command, ParseResult parsed)
      throws Exception {
    if (command.getCommandSpec().exitCodeOnInvalidInput() != ExitCodes.USAGE) {
      throw e;
    }
    PrintWriter err = command.getErr();
    // Omit the exception's message, which may contain a password.
    err.println("Internal error; please report it: " + e.getClass().getName());
    for (StackTraceElement frame : e.getStackTrace()) {
      err.println("  at " + frame);
    }
    err.flush();
    return ExitCodes.INTERNAL_ERROR;
  }

  private static int handleUsageError(ParameterException e, String[] args) {
    CommandLine command = e.getCommandLine();
    PrintWriter err = command.getErr();
    err.println(Quoting.printableLines(UsageErrors.message(e, args)));
    err.println("See ./" + command.getCommandSpec().qualifiedName() + " --help");
    return command.getCommandSpec().exitCodeOnInvalidInput();
  }
}
