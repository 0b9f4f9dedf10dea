/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

/**
 * The status of a load, which the lease holder publishes so that waiters can tell when it is
 * overdue. The store keeps it as one number, the lease's <em>note</em>.
 *
 * @param usualLoadMillis how long such a load usually takes; 0 if that is unknown
 * @param hedges how many loads of the key were overdue before this one started
 */
public record LoadStatus(long usualLoadMillis, int hedges, Phase phase) {
  private static final int MAX_HEDGES = 20;
  private static final long MAX_USUAL_LOAD_MILLIS = 86_400_000;

  public enum Phase {
    QUEUED,
    WITHOUT_DB_CONNECTION,
    WITH_DB_CONNECTION,
    AWAITING_COMMIT
  }

  public LoadStatus {
    usualLoadMillis = Math.min(usualLoadMillis, MAX_USUAL_LOAD_MILLIS);
    hedges = Math.min(hedges, MAX_HEDGES);
  }

  public long encode() {
    int digit =
        switch (phase) {
          case QUEUED -> 1;
          case WITHOUT_DB_CONNECTION -> 2;
          case WITH_DB_CONNECTION -> 3;
          case AWAITING_COMMIT -> 4;
        };
    return usualLoadMillis * 1000 + hedges * 10L + digit;
  }

  public static LoadStatus decode(long encoded) {
    Phase phase =
        switch ((int) (encoded % 10)) {
          case 1 -> Phase.QUEUED;
          case 2 -> Phase.WITHOUT_DB_CONNECTION;
          case 4 -> Phase.AWAITING_COMMIT;
          default -> Phase.WITH_DB_CONNECTION;
        };
    return new LoadStatus(encoded / 1000, (int) (encoded % 1000 / 10), phase);
  }
}
