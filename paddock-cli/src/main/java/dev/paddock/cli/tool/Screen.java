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
 * What a command writes on: results on standard output, all else on standard error. Colours, and
 * progress that overwrites itself, are for terminals alone; NO_COLOR in the environment switches
 * colours off, CLICOLOR_FORCE=1 on. One thread at a time.
 */
public final class Screen {
  private static final int PROGRESS_WIDTH = 78;

  private final PrintWriter out;
  private final PrintWriter err;
  private final boolean terminal;
  private final boolean colours;
  private boolean progressing;

  /**
   * Makes one.
   *
   * @param out takes results
   * @param err takes progress and errors
   * @param terminal whether people watch
   * @param colours whether results may be coloured
   */
  public Screen(PrintWriter out, PrintWriter err, boolean terminal, boolean colours) {
    this.out = out;
    this.err = err;
    this.terminal = terminal;
    this.colours = colours;
  }

  /**
   * Takes the writers of a command.
   *
   * @param command the command
   * @return coloured if this is a terminal and the environment does not say otherwise
   */
  public static Screen of(CommandLine command) {
    boolean terminal = isTerminal();
    boolean forced = "1".equals(System.getenv("CLICOLOR_FORCE"));
    return new Screen(
        command.getOut(), command.getErr(), terminal, (terminal || forced) && Ansi.AUTO.enabled());
  }

  /** From Java 22 on there may be a console that is no terminal. */
  @SuppressWarnings("SystemConsoleNull") // It is null where there is no terminal before that.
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

  /**
   * Prints a line of the result.
   *
   * @param line the line
   */
  public void println(String line) {
    endProgress();
    out.println(line);
    out.flush();
  }

  /**
   * Prints a line of trouble.
   *
   * @param line the line
   */
  public void complain(String line) {
    endProgress();
    err.println(line);
    err.flush();
  }

  /**
   * Shows how far it is, at a terminal.
   *
   * @param text one line, which the next one overwrites
   */
  public void progress(String text) {
    if (terminal) {
      String cut = text.length() > PROGRESS_WIDTH ? text.substring(0, PROGRESS_WIDTH) : text;
      err.print("\r" + cut + " ".repeat(PROGRESS_WIDTH - cut.length()) + "\r");
      err.flush();
      progressing = true;
    }
  }

  /** Removes what {@link #progress} has shown. */
  public void endProgress() {
    if (progressing) {
      err.print("\r" + " ".repeat(PROGRESS_WIDTH) + "\r");
      err.flush();
      progressing = false;
    }
  }

  /**
   * Colours a text.
   *
   * @param style words of picocli, such as {@code fg(green)} or {@code bold}
   * @param text the text
   * @return the text itself where there are no colours
   */
  public String styled(String style, String text) {
    return colours ? Ansi.ON.string("@|" + style + " " + text + "|@") : text;
  }

  /**
   * Asks for a yes.
   *
   * @param question the question
   * @return null if nobody can answer, for this is no terminal
   */
  @SuppressWarnings("SystemConsoleNull") // It may have gone since.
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
