/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

/**
 * One query of the simulated database.
 *
 * @param version the version of the value that it produced
 * @param askedMicros when its caller requested the lock, or the load itself if there is no lock
 * @param endedMicros when it ended or its process was killed
 */
record Load(
    int process,
    long version,
    long askedMicros,
    long beganMicros,
    long endedMicros,
    boolean failed) {

  long longestMicros() {
    return endedMicros - askedMicros;
  }
}
