/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

/** The exit codes of commands such as doctor and lease. They follow Nagios and sysexits.h. */
public final class ExitCodes {
  /** The operation succeeded, or the value or lease exists. */
  public static final int OK = 0;

  /** The doctor command has warnings, the operation was not performed, or nothing was found. */
  public static final int NEGATIVE_RESULT = 1;

  /** The command found a serious problem, such as two holders of one lease. */
  public static final int FAULT = 2;

  /** Redis, or the majority of a Redlock, is unreachable, timed out or returned an error. */
  public static final int UNREACHABLE = 3;

  /** An argument is invalid (EX_USAGE). */
  public static final int USAGE = 64;

  /** The command failed with an internal error (EX_SOFTWARE). */
  public static final int INTERNAL_ERROR = 70;

  private ExitCodes() {}
}
