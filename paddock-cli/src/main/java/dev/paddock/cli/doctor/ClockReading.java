/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

/**
 * A server's clock, as measured by one TIME command.
 *
 * @param aheadMicros the server's time minus this host's wall clock
 * @param uncertainMicros the maximum error in either direction: half the round trip
 * @param sinceStartMicros the server's time minus this host's monotonic clock, for measuring drift
 * @param atNanos when the reading was taken, on this host's monotonic clock
 */
record ClockReading(long aheadMicros, long uncertainMicros, long sinceStartMicros, long atNanos) {

  /** Returns how much faster the server's clock runs than this host's, in parts per million. */
  double ratePpm(ClockReading later) {
    double elapsedMicros = (later.atNanos - atNanos) / 1e3;
    return (later.sinceStartMicros - sinceStartMicros) / elapsedMicros * 1e6;
  }

  /** Returns the maximum error of {@link #ratePpm} in either direction. */
  double rateUncertainPpm(ClockReading later) {
    double elapsedMicros = (later.atNanos - atNanos) / 1e3;
    return (uncertainMicros + later.uncertainMicros) / elapsedMicros * 1e6;
  }
}
