/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import java.io.Console;
import java.io.PrintWriter;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/**
 * Writes a command's results to standard output, and everything else to standard error. Colors and
 * progress appear only on a terminal. NO_COLOR turns colors off, and CLICOLOR_FORCE=1 turns them
 * on. Not thread-safe.
 */
public final class Screen {
  private static final int PROGRESS_WIDTH = 78;

  private final PrintWriter out;
  private final PrintWriter err;
  private final boolean terminal;
  private final boolean colours;
  private boolean progressing;

  public Screen(PrintWriter out, PrintWriter err, boolean terminal, boolean colours) {
    this.out = out;
    this.err = err;
    this.terminal = terminal;
    this.colours = colours;
  }

  public static Screen of(CommandLine command) {
    boolean terminal = isTerminal();
    boolean forced = "1".equals(System.getenv("CLICOLOR_FORCE"));
    return new Screen(
        command.getOut(), command.getErr(), terminal, (terminal || forced) && Ansi.AUTO.enabled());
  }

  /** Detects a terminal. Since Java 22, a console can exist without one. */
  @SuppressWarnings("SystemConsoleNull") // Null without a terminal before Java 22.
  private static boolean isTerminal() {
    Console console = System.console();
    if (console == null) {
      return false;
    }
    try {
      return Boolean.TRUE.equals(Console.class.getMethod("isTerminal").invoke(console));
    } catch (NoSuchMethodException e) {
      return true;
    } catch (ReflectiveOperationException e) {
      return false;
    }
  }

  public void println(String line) {
    endProgress();
    out.println(line);
    out.flush();
  }

  public void complain(String line) {
    endProgress();
    err.println(line);
    err.flush();
  }

  /** Shows a progress line, which the next output overwrites. Does nothing without a terminal. */
  public void progress(String text) {
    if (terminal) {
      String cut = text.length() > PROGRESS_WIDTH ? text.substring(0, PROGRESS_WIDTH) : text;
      err.print("\r" + cut + " ".repeat(PROGRESS_WIDTH - cut.length()) + "\r");
      err.flush();
      progressing = true;
    }
  }

  /** Erases the progress line. */
  public void endProgress() {
    if (progressing) {
      err.print("\r" + " ".repeat(PROGRESS_WIDTH) + "\r");
      err.flush();
      progressing = false;
    }
  }

  /** Applies a picocli style such as {@code fg(green)} or {@code bold}, if colors are enabled. */
  public String styled(String style, String text) {
    return colours ? Ansi.ON.string("@|" + style + " " + text + "|@") : text;
  }

  /** Asks a yes-or-no question. Returns null if there is no terminal. */
  @SuppressWarnings("SystemConsoleNull") // Null without a terminal before Java 22.
  public @Nullable Boolean confirm(String question) {
    Console console = terminal ? System.console() : null;
    if (console == null) {
      return null;
    }
    endProgress();
    String answer = console.readLine("%s [y/N] ", question);
    return answer != null && (answer.strip().equals("y") || answer.strip().equals("yes"));
  }
}
