/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.LeaseOutcome;
import dev.paddock.spi.FillOutcome;

/** Puts counts and outcomes into plain words, for the verdicts and the demo's table. */
public final class Words {
  private Words() {}

  public static String count(long number, String noun) {
    return count(number, noun, noun + "s");
  }

  static String count(long number, String singular, String plural) {
    return number + " " + (number == 1 ? singular : plural);
  }

  /** Returns a share together with what it counts, as in "3 of 4 reads". */
  static String share(long part, long whole, String noun) {
    return part + " of " + count(whole, noun);
  }

  /**
   * Says what became of a loaded value.
   *
   * @param outcome the name of a {@link FillOutcome}, or UNKNOWN if Redis did not reply
   */
  static String ofFill(String outcome) {
    if (outcome.equals("UNKNOWN")) {
      return "sent without a reply";
    }
    return switch (FillOutcome.valueOf(outcome)) {
      case STORED -> "stored";
      case STORED_LATE -> "stored late";
      case SUPERSEDED -> "rejected as superseded";
      case INVALIDATED -> "rejected as invalidated";
      case REFUSED -> "rejected for lack of memory";
      case DISCARDED -> "discarded";
      case AWAITED -> "held back";
    };
  }

  static String ofRelease(LeaseOutcome outcome) {
    return switch (outcome) {
      case RELEASED -> "released";
      case EXPIRED -> "expired";
      case LOST -> "lost";
      case UNKNOWN -> "released without a reply";
    };
  }
}
