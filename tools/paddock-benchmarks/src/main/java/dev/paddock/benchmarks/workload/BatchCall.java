/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.workload;

import java.util.List;

/** A call on many keys, which the {@code batch} benchmark times. */
public enum BatchCall {
  WARM_GET_ALL("warm getAll"),
  COLD_GET_ALL("cold getAll"),
  INVALIDATE_ALL("invalidateAll"),
  DELETE_ALL("deleteAll");

  /**
   * The size of a call, and its distance from Redis.
   *
   * @param delayed whether a proxy delays each request by 1 ms
   */
  public record Setting(int keys, boolean delayed) {}

  public static final List<Setting> SETTINGS =
      List.of(new Setting(10, false), new Setting(10_000, false), new Setting(10_000, true));

  private final String label;

  BatchCall(String label) {
    this.label = label;
  }

  public String label() {
    return label;
  }
}
