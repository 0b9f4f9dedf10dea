/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.job;

import dev.paddock.internal.lock.job.JobRecord;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One watched cron job, as this instance last saw it.
 *
 * @param name the name in the job's {@code @Leased}, without the prefix
 * @param job the job's {@code bean.method}
 * @param record null until the store has answered
 */
public record JobStatus(String name, String job, @Nullable JobRecord record) {
  public @Nullable Instant lastSuccess() {
    return record == null ? null : record.lastSuccess();
  }

  public JobRecord.@Nullable Problem problem() {
    return record == null ? null : record.problem();
  }
}
