/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

/**
 * A server's clock, as measured by one TIME command.
 *
 * @param aheadMicros the server's time minus this host's wall clock
 * @param errorMicros the maximum error in either direction: half the round trip
 * @param monotonicOffsetMicros the server's time minus this host's monotonic clock, for measuring
 *     drift
 * @param atNanos when the reading was taken, on this host's monotonic clock
 */
record ClockReading(long aheadMicros, long errorMicros, long monotonicOffsetMicros, long atNanos) {

  /** Returns how much faster the server's clock runs than this host's, in parts per million. */
  double driftPpm(ClockReading later) {
    double elapsedMicros = (later.atNanos - atNanos) / 1e3;
    return (later.monotonicOffsetMicros - monotonicOffsetMicros) / elapsedMicros * 1e6;
  }

  /** Returns the maximum error of {@link #driftPpm} in either direction. */
  double driftErrorPpm(ClockReading later) {
    double elapsedMicros = (later.atNanos - atNanos) / 1e3;
    return (errorMicros + later.errorMicros) / elapsedMicros * 1e6;
  }
}
