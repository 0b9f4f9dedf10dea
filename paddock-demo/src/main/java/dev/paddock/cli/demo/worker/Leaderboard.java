/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import java.util.List;

/**
 * The value that the demo caches: a list of the most-read posts.
 *
 * @param version identifies the load that produced it, across all processes
 * @param loadStartMicros when that load began, in epoch microseconds
 */
record Leaderboard(long version, long loadStartMicros, List<Post> top) {
  record Post(String title, int readers) {}
}
