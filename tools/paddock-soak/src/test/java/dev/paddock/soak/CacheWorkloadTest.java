/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the messages in which a soak test's worker process reports its cache operations. */
final class CacheWorkloadTest {
  @Test
  void leaseEvent_isReportedAsUnprotectedOnlyForTheExtraLoadOfAWaiterThatGaveUp(
      @TempDir Path folder) throws IOException {
    List<WorkerMessage> message = new ArrayList<>();
    CacheWorkload stampede =
        new CacheWorkload(
            message::add,
            new Counters(),
            SourceOfTruth.open(folder.resolve("source")),
            new AtomicBoolean());

    stampede.onEvent(new CacheEvent.LeaseGranted("plain", "plain:0", 1, 1, false));
    assertThat(message).isEmpty();

    stampede.onEvent(new CacheEvent.LeaseGranted("plain", "plain:0", 1, 2, true));
    assertThat(message).singleElement().isInstanceOf(WorkerMessage.Unprotected.class);
  }
}
