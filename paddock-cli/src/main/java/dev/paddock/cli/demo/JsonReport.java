/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.util.List;

/**
 * The output of {@code demo --json}.
 *
 * @param met whether every experiment had its expected outcome
 */
record JsonReport(List<Row> experiments, boolean met) {
  static JsonReport of(List<Row> rows) {
    return new JsonReport(rows, rows.stream().allMatch(Row::met));
  }
}
