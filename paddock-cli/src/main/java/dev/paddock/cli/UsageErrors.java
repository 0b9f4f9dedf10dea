/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli;

import dev.paddock.cli.tool.AddressOptions;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Formats usage errors without echoing any argument that might contain a password. */
final class UsageErrors {
  private UsageErrors() {}

  static String message(ParameterException e, String[] args) {
    if (e instanceof UnmatchedArgumentException unmatched && !unmatched.getUnmatched().isEmpty()) {
      return unmatchedMessage(e.getCommandLine(), unmatched.getUnmatched().get(0));
    }
    String text = String.valueOf(e.getMessage());
    for (String arg : args) {
      if (arg.contains("@") || arg.startsWith("--ask-password=")) {
        String value = arg.replaceFirst("^--[a-z-]+=", "");
        text = redact(text, value);
        // Also redact each part of a comma-separated value, because picocli's message quotes only
        // the part that is invalid.
        for (String part : value.split(",", -1)) {
          text = redact(text, part);
        }
      }
    }
    return text;
  }

  private static String redact(String text, String value) {
    return value.isEmpty()
        ? text
        : text.replaceAll("(?<![\\w-])" + Pattern.quote(value) + "(?![\\w-])", "(not shown)");
  }

  private static String unmatchedMessage(CommandLine command, String first) {
    List<String> known =
        command.getSubcommands().entrySet().stream()
            .filter(each -> !each.getValue().getCommandSpec().usageMessage().hidden())
            .map(Map.Entry::getKey)
            .toList();
    String advice =
        command.getCommandSpec().findOption("--ask-password") == null
            ? ""
            : "; pass the server with --redis URI and the password with "
                + AddressOptions.PASSWORD_VARIABLE
                + " or --ask-password";
    if (first.startsWith("-")) {
      return "Unknown option: '"
          + first.replaceFirst("(?s)^(--[\\w-]*|-.?).*", "$1")
          + "'"
          + (known.isEmpty() ? advice : "; the command comes first");
    }
    if (known.isEmpty()) {
      return "unexpected argument (not shown, as it may contain a password)" + advice;
    }
    return (first.matches("[A-Za-z-]+")
            ? "there is no command \"" + first + "\""
            : "there is no such command")
        + ": there are "
        + String.join(", ", known);
  }
}
