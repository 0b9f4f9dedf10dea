/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import dev.paddock.redis.lettuce.LettuceRedis;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs contenders for one lock, each with its own client, and records their acquisitions. */
final class RedlockContenders {
  private static final LeaseOptions OPTIONS =
      LeaseOptions.defaults().leaseTime(Duration.ofSeconds(10)).waitTime(Duration.ofSeconds(60));

  private RedlockContenders() {}

  /**
   * One acquisition, timed by the monotonic clock, which all processes share on Linux.
   *
   * @param asked the time just before the acquire call
   * @param returned the time just after the acquire call returned
   * @param until the last time at which the lease was seen to be valid
   */
  record Acquisition(long asked, long returned, long until, long token) {
    static Acquisition parse(String line) {
      String[] parts = line.split(" ", -1);
      return new Acquisition(
          Long.parseLong(parts[0]),
          Long.parseLong(parts[1]),
          Long.parseLong(parts[2]),
          Long.parseLong(parts[3]));
    }

    @Override
    public String toString() {
      return asked + " " + returned + " " + until + " " + token;
    }
  }

  /** Runs the contenders concurrently. Each acquires and releases the lock {@code times} times. */
  static List<Acquisition> run(List<String> uris, int contenders, int times) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(contenders);
    try {
      List<Future<List<Acquisition>>> all = new ArrayList<>();
      for (int i = 0; i < contenders; i++) {
        all.add(threads.submit(() -> one(uris, times)));
      }
      List<Acquisition> seen = new ArrayList<>();
      for (Future<List<Acquisition>> each : all) {
        seen.addAll(each.get());
      }
      return seen;
    } finally {
      threads.shutdownNow();
    }
  }

  private static List<Acquisition> one(List<String> uris, int times) {
    List<Acquisition> seen = new ArrayList<>();
    try (LeaseLock lock =
        LeaseLock.newBuilder()
            .store(LettuceRedis.redlock(uris))
            .commandTimeout(Duration.ofSeconds(5))
            .connectTimeout(Duration.ofSeconds(60))
            .build()) {
      while (seen.size() < times) {
        long asked = System.nanoTime();
        Optional<Lease> acquired;
        try {
          acquired = lock.tryAcquire("job", OPTIONS);
        } catch (StoreException e) {
          // The machine stalled and no lease was granted, so retry.
          continue;
        }
        long returned = System.nanoTime();
        if (acquired.isPresent()) {
          try (Lease lease = acquired.get()) {
            long until = returned;
            for (int i = 0; i < 3; i++) {
              long now = System.nanoTime();
              until = lease.isValid() ? now : until;
              Thread.onSpinWait();
            }
            seen.add(new Acquisition(asked, returned, until, lease.fencingToken()));
          }
        }
      }
    }
    return seen;
  }

  /**
   * Runs the second process. The arguments are the number of contenders, the acquisitions per
   * contender, the output file, and the server URIs.
   */
  public static void main(String[] args) throws Exception {
    List<Acquisition> seen =
        run(
            Arrays.asList(args).subList(3, args.length),
            Integer.parseInt(args[0]),
            Integer.parseInt(args[1]));
    Files.write(Path.of(args[2]), seen.stream().map(Acquisition::toString).toList());
  }
}
