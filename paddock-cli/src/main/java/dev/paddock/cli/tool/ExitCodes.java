/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

/** How the commands for operators end, for scripts. */
public final class ExitCodes {
  /** All is well; what was asked for was done, or is there. */
  public static final int OK = 0;

  /** Warnings; what was asked for was not done, or is not there. */
  public static final int NO = 1;

  /** Faults; what is there should not be so. */
  public static final int FAULT = 2;

  /** Redis could not be asked. */
  public static final int UNREACHABLE = 3;

  /** An argument is wrong: EX_USAGE of sysexits.h. */
  public static final int USAGE = 64;

  /** The tool itself has failed, and says nothing about Redis: EX_SOFTWARE of sysexits.h. */
  public static final int CRASHED = 70;

  private ExitCodes() {}
}
