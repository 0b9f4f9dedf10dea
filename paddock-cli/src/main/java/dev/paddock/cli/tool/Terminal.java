/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import dev.paddock.cli.common.Quoting;
import java.io.Console;
import java.io.PrintWriter;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/**
 * Writes a command's results to standard output, and everything else to standard error. Colors and
 * progress appear only on a terminal. NO_COLOR turns colors off, and CLICOLOR_FORCE=1 turns them
 * on. Control characters are escaped, because the text may come from a server. Not thread-safe.
 */
public final class Terminal {
  private static final int PROGRESS_WIDTH = 78;

  private final PrintWriter out;
  private final PrintWriter err;
  private final boolean interactive;
  private final boolean colors;
  private boolean progressVisible;

  public Terminal(PrintWriter out, PrintWriter err, boolean interactive, boolean colors) {
    this.out = out;
    this.err = err;
    this.interactive = interactive;
    this.colors = colors;
  }

  public static Terminal of(CommandLine command) {
    boolean interactive = isTerminal();
    boolean forced = "1".equals(System.getenv("CLICOLOR_FORCE"));
    return new Terminal(
        command.getOut(),
        command.getErr(),
        interactive,
        (interactive || forced) && Ansi.AUTO.enabled());
  }

  /** Returns whether a terminal is attached. A Console alone does not prove that. */
  @SuppressWarnings("SystemConsoleNull") // System.console() can be null.
  private static boolean isTerminal() {
    Console console = System.console();
    return console != null && console.isTerminal();
  }

  public void println(String line) {
    write(Quoting.printable(line));
  }

  /** Prints a line with one part in a picocli style, such as {@code fg(green)} or {@code bold}. */
  public void printStyled(String before, String style, String text, String after) {
    // Picocli's markup would also interpret any markup in the text.
    String on = colors ? Ansi.Style.on(Ansi.Style.parse(style)) : "";
    String off = colors ? Ansi.Style.reset.on() : "";
    write(
        Quoting.printable(before) + on + Quoting.printable(text) + off + Quoting.printable(after));
  }

  private void write(String line) {
    eraseProgress();
    out.println(line);
    out.flush();
  }

  public void printError(String line) {
    eraseProgress();
    err.println(Quoting.printableLines(line));
    err.flush();
  }

  /** Shows a progress line, which the next output overwrites. Does nothing without a terminal. */
  public void showProgress(String text) {
    if (interactive) {
      String shown = Quoting.printable(text);
      String cut = shown.length() > PROGRESS_WIDTH ? shown.substring(0, PROGRESS_WIDTH) : shown;
      err.print("\r" + cut + " ".repeat(PROGRESS_WIDTH - cut.length()) + "\r");
      err.flush();
      progressVisible = true;
    }
  }

  public void eraseProgress() {
    if (progressVisible) {
      err.print("\r" + " ".repeat(PROGRESS_WIDTH) + "\r");
      err.flush();
      progressVisible = false;
    }
  }

  /** Asks a yes-or-no question. Returns null if there is no terminal. */
  @SuppressWarnings("SystemConsoleNull") // System.console() can be null.
  public @Nullable Boolean confirm(String question) {
    Console console = interactive ? System.console() : null;
    if (console == null) {
      return null;
    }
    eraseProgress();
    String answer = console.readLine("%s [y/N] ", Quoting.printable(question));
    return answer != null && (answer.strip().equals("y") || answer.strip().equals("yes"));
  }
}
