/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.measurement;

/**
 * One query of the simulated database.
 *
 * @param version the version of the value that it produced
 * @param requestedMicros when the caller asked for the load. In the lock-only strategies, it is
 *     when the caller asked for the lock.
 * @param endedMicros when it ended or its process was killed
 */
public record Load(
    int process,
    long version,
    long requestedMicros,
    long beganMicros,
    long endedMicros,
    boolean failed) {

  public long elapsedSinceRequestMicros() {
    return endedMicros - requestedMicros;
  }
}
