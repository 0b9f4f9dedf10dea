/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.worker;

import com.sun.management.ThreadMXBean;
import dev.paddock.benchmarks.protocol.Reply;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;

/** Sums the CPU time and allocation of this JVM's Java threads, which excludes the JIT and GC. */
public final class ThreadUsage {
  /** Keeps the last reading of threads that have ended, so that the totals never fall. */
  private final Map<Long, Reply.Usage> byThread = new HashMap<>();

  public Reply.Usage total() {
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    for (long id : threads.getAllThreadIds()) {
      var used = new Reply.Usage(threads.getThreadCpuTime(id), threads.getThreadAllocatedBytes(id));
      if (used.cpuNanos() >= 0 && used.allocatedBytes() >= 0) {
        byThread.put(id, used);
      }
    }
    return new Reply.Usage(
        byThread.values().stream().mapToLong(Reply.Usage::cpuNanos).sum(),
        byThread.values().stream().mapToLong(Reply.Usage::allocatedBytes).sum());
  }
}
