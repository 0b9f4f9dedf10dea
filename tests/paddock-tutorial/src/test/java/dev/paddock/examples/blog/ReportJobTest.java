/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.verifyNoInteractions;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

class ReportJobTest extends WithRedis {
  @Autowired ReportJob job;
  @Autowired LeaseLock locks;
  @MockitoBean Reports reports;

  @Test
  void report_whileTheLockIsHeld_isSkipped() {
    Lease otherInstance = locks.tryAcquire("nightly-report", LeaseOptions.defaults()).orElseThrow();
    try (otherInstance) {
      job.report();
      verifyNoInteractions(reports);
    }

    job.report();
    verify(reports).write();
  }
}
