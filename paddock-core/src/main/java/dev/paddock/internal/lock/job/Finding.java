/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import dev.paddock.internal.lock.job.JobRecord.Problem;
import java.time.Instant;

/** Work of a cron job that was not done. */
public sealed interface Finding {
  Problem problem();

  /** Continues a sentence that begins with the job. */
  String describe();

  /** A run that has no end. The text gives its start and its holder. */
  record Abandoned(String run) implements Finding {
    @Override
    public Problem problem() {
      return Problem.ABANDONED;
    }

    @Override
    public String describe() {
      return "was abandoned: the run that started at " + run + " has stopped without an end";
    }
  }

  /** Consecutive ticks for which no run has begun. */
  record Missed(Instant first, Instant last) implements Finding {
    @Override
    public Problem problem() {
      return Problem.MISSED;
    }

    @Override
    public String describe() {
      return "was missed: no instance started it for "
          + (first.equals(last)
              ? "its tick at " + first
              : "its ticks from " + first + " to " + last);
    }
  }
}
