/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

/** Operations on a cron job. Another process can run them. */
interface JobOperations {
  /** Calls the job's method, as an administrator would. */
  void run();

  /** Makes the job's later runs hang. */
  void hang();

  /** Returns how many runs have begun in this process. */
  String runs();
}
