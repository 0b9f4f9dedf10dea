/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import static java.util.Objects.requireNonNull;

import dev.paddock.cli.common.ProgramVersion;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "completion",
    description = {"Prints a shell completion script.", ""},
    footer = {
      "",
      "Examples:",
      "  source <(./paddock completion bash)",
      "  ./paddock completion zsh > ~/.paddock-completion   # and source it in ~/.zshrc",
      "",
      "Completion works for paddock on the PATH and for ./paddock.",
      "Exit code: 0 on success, 64 for an unsupported shell."
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE)
public final class CompletionCommand implements Callable<Integer> {
  @Spec private @Nullable CommandSpec spec;

  /**
   * The options of each command that the {@code ./paddock} script handles outside this jar. True
   * means that the option takes a value. A test checks that this table is up to date.
   */
  static final Map<String, Map<String, Boolean>> LAUNCHER_OPTIONS =
      Map.of(
          "benchmark",
          options(
              List.of("--help", "--quick", "--json", "--check"),
              List.of("--only", "--redis", "--plot", "--samples", "--publish")),
          "example",
          options(
              List.of("--help", "--compare", "--rollout", "--incident", "--publish"),
              List.of("--port", "--instances", "--votes", "--rate", "--seconds", "--pictures")),
          "explore",
          options(List.of("--help"), List.of("--minutes")),
          "simulate",
          options(
              List.of("--help", "--version", "--mutations", "--json"),
              List.of(
                  "--seeds",
                  "--minutes",
                  "--first",
                  "--seed",
                  "--keep",
                  "--world",
                  "--threads",
                  "--home",
                  "--mutation")),
          "soak",
          options(
              List.of("--help", "--version", "--json", "--quorum"),
              List.of("--minutes", "--seed", "--workload", "--topology", "--faults")),
          "install",
          options(List.of("--help"), List.of()),
          "test",
          options(
              List.of("--help", "--lint", "--ci", "--full", "--no-lint"),
              List.of("--module", "--except", "--only", "--repeat")));

  private static Map<String, Boolean> options(List<String> flags, List<String> valued) {
    Map<String, Boolean> all = new TreeMap<>();
    flags.forEach(name -> all.put(name, false));
    valued.forEach(name -> all.put(name, true));
    return all;
  }

  static final class Shells implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return List.of("bash", "zsh").iterator();
    }
  }

  @Parameters(
      paramLabel = "SHELL",
      completionCandidates = Shells.class,
      description = "bash or zsh")
  private String shell = "";

  @Override
  public Integer call() {
    if (spec == null) {
      throw new IllegalStateException("no command line");
    }
    // Accept zsh too, because it can run the bash script through bashcompinit.
    if (!shell.equals("bash") && !shell.equals("zsh")) {
      throw new ParameterException(
          spec.commandLine(), "SHELL: must be bash or zsh, is \"" + shell + "\"");
    }
    CommandLine root = spec.root().commandLine();
    LAUNCHER_OPTIONS.forEach((name, options) -> {
      if (!root.getSubcommands().containsKey(name)) {
        root.addSubcommand(name, CommandSpec.create());
      }
      CommandSpec command = requireNonNull(root.getSubcommands().get(name)).getCommandSpec();
      options.forEach((option, valued) ->
          command.addOption(
              OptionSpec.builder(option).type(valued ? String.class : boolean.class).build()));
    });
    spec.commandLine().getOut().print(AutoComplete.bash("paddock", root));
    spec.commandLine().getOut().flush();
    return ExitCodes.OK;
  }
}
